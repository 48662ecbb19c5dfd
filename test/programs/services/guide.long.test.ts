/** The guide to services from the packed package, in the starters of Fastify and NestJS. */
import { expect, test } from 'vitest';
import { blocksOf, readPages } from '../../docs/pages.ts';
import { installForFile } from '../../end-to-end/journeys/user.ts';
import {
  addPayments,
  guideCommands,
  guideFiles,
  installStarter,
  mendPayments,
} from '../../support/programs/payments-guide.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

const newUser = installForFile();

/** Times, counts and invoices follow from the versions of Node and of the packages. */
const withoutNumbers = (text: string): string => text.replaceAll(/\d[\d,.]*/gu, 'N').replaceAll(/\s+/gu, ' ');

test('the commands of the guide print what it says', async () => {
  const user = newUser();
  installStarter(user, 'fastify');
  addPayments(user.folder);

  expect(guideCommands).toHaveLength(3);
  for (const { line, says, quoted } of guideCommands) {
    if (says === 'hunt=clean') mendPayments(user.folder);
    const { stdout, stderr } = await user.start(line.startsWith('hunt') ? `${line} --jobs 1` : line).ended;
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
  expect(await user.run(`${hunt} --jobs 1`)).toMatch(/in 5 runs: .*eventually recovers/u);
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

test('the same scenario finds the double charge in NestJS, and is clean after the same mend', async () => {
  const user = newUser();
  installStarter(user, 'nest');
  for (const path of ['schema.sql', 'payments.yaml']) user.write(path, guideFiles[path]!);
  user.write('src/payments.controller.ts', controller);
  const module = user.read('src/app.module.ts').replace('[AppController]', '[AppController, PaymentsController]');
  user.write('src/app.module.ts', `import { PaymentsController } from './payments.controller.js';\n${module}`);
  expect(await user.run('hunt --first --jobs 1', 20)).toMatch(/is duplicated: .* was retried/u);

  mendPayments(user.folder, 'src/payments.controller.ts');
  const clean = await user.run('hunt --seeds 1..3 --jobs 1');
  expect(clean).toMatch(/in 3 runs: .*eventually recovers/u);
  expect(clean).toMatch(/\(\d+ retried\)/u);
});
