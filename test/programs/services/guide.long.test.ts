/** The guide to services from the packed package, in the starters of Fastify and NestJS. */
import { expect, test } from 'vitest';
import { blocksOf, readPages } from '../../docs/pages.ts';
import { prepareUsers } from '../../end-to-end/journeys/user.ts';
import {
  addPayments,
  guideCommands,
  guideFiles,
  installStarter,
  mendPayments,
} from '../../support/programs/payments-guide.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

const newUser = prepareUsers();

/** Times, counts and invoices follow from the versions of Node and of the packages. */
const withoutNumbers = (text: string): string => text.replaceAll(/\d[\d,.]*/gu, 'N').replaceAll(/\s+/gu, ' ');

test('the commands of the guide print what it says', async () => {
  const user = newUser();
  installStarter(user, 'fastify');
  addPayments(user.folder);

  expect(guideCommands).toHaveLength(3);
  let failingSeed = 0;
  for (const { line, says, quoted } of guideCommands) {
    let flags = line.startsWith('hunt') ? ' --jobs 1' : '';
    if (says === 'hunt=clean') {
      mendPayments(user.folder);
      // The seed that has failed is the one that tests the mend.
      flags += ` --seeds ${failingSeed}..${failingSeed + 1}`;
    }
    const { stdout, stderr } = await user.start(line + flags).ended;
    failingSeed ||= Number(/first with seed (\d+)/u.exec(stdout)?.[1]);
    for (const part of [says, ...quoted]) expect(withoutNumbers(stdout + stderr)).toContain(withoutNumbers(part));
  }
});

test('the scenario of the README judges whether the service recovers', async () => {
  const user = newUser();
  installStarter(user, 'fastify');
  addPayments(user.folder);
  const readme = readPages(repositoryRoot).get('README.md')!;
  user.write(
    'shop.yaml',
    blocksOf(readme, 'yaml').find((block) => block.startsWith('name: shop'))!,
  );

  const hunt = /hunt shop.*(?= {2}#)/u.exec(readme)![0];
  expect(await user.run(`${hunt} --jobs 1 --seeds 1..2`)).toMatch(/in 2 runs: .*eventually recovers/u);
});

const controller = `
import { Body, Controller, Get, Headers, Post, ValidationPipe } from '@nestjs/common';
import { IsInt, IsString } from 'class-validator';
import { Pool } from 'pg';

const pool = new Pool({ connectionString: process.env.DATABASE_URL });

class Payment {
  @IsString() invoice: string;
  @IsInt() amount: number;
}

@Controller('payments')
export class PaymentsController {
  @Post()
  async pay(@Body(new ValidationPipe()) body: Payment, @Headers() headers: Record<string, string>) {
    await pool.query('INSERT INTO payments VALUES ($1, $2)', [body.invoice, body.amount]);
  }

  @Get()
  async list() {
    return (await pool.query('SELECT invoice, amount FROM payments')).rows;
  }
}`;

test('the same scenario finds the double charge in NestJS, and passes after the same mend', async () => {
  const user = newUser();
  user.variables['ORRERY_STORY_SECONDS'] = '0';
  installStarter(user, 'nest');
  for (const path of ['schema.sql', 'payments.yaml']) user.write(path, guideFiles[path]!);
  user.write('src/payments.controller.ts', controller);
  const module = user.read('src/app.module.ts').replace('[AppController]', '[AppController, PaymentsController]');
  user.write('src/app.module.ts', `import { PaymentsController } from './payments.controller.js';\n${module}`);
  const run = async (): Promise<string> => {
    const { stdout, stderr } = await user.start('run payments.yaml --seed 1 --no-report').ended;
    return (stdout + stderr).replaceAll(/\s+/gu, ' ');
  };
  expect(await run()).toMatch(/^verdict=fail.*is duplicated: .* was retried/u);

  mendPayments(user.folder, 'src/payments.controller.ts');
  const mended = await run();
  expect(mended).toMatch(/^verdict=pass.*✓ eventually: recovers/u);
  expect(mended).toMatch(/\(\d+ retried\)/u);
});
