/** Untouched starter projects run, and published packages that load modules do what they do under real Node. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { orreryHere } from '../../support/orrery-here.ts';
import { folderWith } from '../../support/programs/programs.ts';
import { installPackages, packagesFolder } from '../../support/programs/published-packages.ts';
import { linkStarter, type Starter } from '../../support/programs/starters.ts';
import { printedAlone } from '../alone.ts';
import { decoratedPattern, decoratedProject, type Files } from './projects.ts';

function starterWith(starter: Starter, files: Files): string {
  const folder = folderWith(files);
  linkStarter(starter, folder);
  return folder;
}

const printedByNode = (cwd: string, ...words: string[]): string[] =>
  execFileSync(process.execPath, words, { cwd, env: {}, encoding: 'utf8' }).trimEnd().split('\n');

// test/programs/services/guide.long.test.ts starts and calls the starters `fastify` and `nest`.
test.each([
  ['fastify-esm', '/example', 'this is an example'],
  ['fastify-ts', '/example', 'this is an example'],
  ['nest-11', '/', 'Hello World!'],
] as const)('the starter %s answers', async (starter, path, answer) => {
  const scenario = `name: s
roles: { api: { program: ., http: { port: 3000, operations: { hello: GET ${path} } } } }
nodes: { api: 1 }
operate: [{ at: 1s, name: hello, expect: { result: ${answer} } }]`;
  const folder = starterWith(starter, { 's.yaml': scenario });
  const { stdout, stderr } = await orreryHere(['run', 's.yaml', '--no-report'], { folder });
  expect(stdout, stderr).toContain('verdict=pass');
});

/** It leaves out the starter's own module, and with it the telemetry. */
const validating = `import { Body, Controller, Module, Post, ValidationPipe } from '@nestjs/common';
  import { NestFactory } from '@nestjs/core';
  import { IsInt } from 'class-validator';
  import { AppService } from './app.service.js';
  class Payment { @IsInt() amount!: number; }
  @Controller() class Payments {
    constructor(private readonly service: AppService) {}
    @Post() pay(@Body() payment: Payment) { return this.service.getHello() + payment.amount; }
  }
  @Module({ controllers: [Payments], providers: [AppService] }) class Shop {}
  const served = NestFactory.create(Shop, { logger: false }).then(async (app) => {
    await app.useGlobalPipes(new ValidationPipe()).listen(0, '127.0.0.1');
    for (const body of ['{"amount":"much"}', '{"amount":3}']) {
      const answer = await fetch(await app.getUrl(), { method: 'POST', body, headers: { 'content-type': 'application/json' } });
      console.log(answer.status, await answer.text());
    }
    await app.close();
  });`;

/** src/check.ts prints the same under real Node, as a file, and through `nest start`. Gives what it prints. */
async function compareWithNode(folder: string): Promise<string> {
  const asFile = await printedAlone(join(folder, 'src/check.ts'));
  writeFileSync(join(folder, 'nest-cli.json'), '{ "entryFile": "check" }');
  const asProject = await printedAlone(folder);

  printedByNode(folder, 'node_modules/typescript/bin/tsc', '--project', 'tsconfig.build.json', '--noCheck');
  const real = printedByNode(folder, 'dist/check.js');
  expect({ asFile, asProject }).toEqual({ asFile: real, asProject: real });
  return real.join('\n');
}

test('nest injects and validates by types', async () => {
  const printed = await compareWithNode(starterWith('nest', { 'src/check.ts': validating }));
  expect(printed).toMatch(/^400 .*amount must be an integer.*\n201 Hello World!3$/u);
});

test('nest-11 injects and validates by types, and TypeORM finds entities by a pattern and columns by types', async () => {
  const folder = starterWith('nest-11', {
    'src/shop/item.entity.ts': `import { Column, Entity, PrimaryGeneratedColumn } from 'typeorm';
      @Entity() export class Item { @PrimaryGeneratedColumn() id!: number; @Column() sold!: boolean; }`,
    'src/check.ts': `import { DataSource } from 'typeorm';
      ${validating}
      const entities = [__dirname + '/**/*.entity{.ts,.js}'];
      const source = new DataSource({ type: 'better-sqlite3', database: ':memory:', entities, synchronize: true });
      void served.then(() => source.initialize()).then(async ({ manager }) => {
        await manager.insert('Item', { sold: true });
        console.log(await manager.find('Item'));
      });`,
  });
  expect(await compareWithNode(folder)).toMatch(
    /^400 .*amount must be an integer.*\n201 Hello World!3\n\[ Item \{ id: 1, sold: true \} \]$/u,
  );
});

test('SWC gives decorator metadata where typescript is not installed', async () => {
  const folder = folderWith(decoratedProject);
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(join(starterWith('nest-11', {}), 'node_modules/@swc'), join(folder, 'node_modules/@swc'), 'junction');
  expect((await printedAlone(join(folder, 'src/main.ts'))).join('\n')).toMatch(decoratedPattern);
});

test.each<[string, string, Files]>([
  [
    'require-in-the-middle',
    'express 5.3.0',
    {
      'main.js': `new (require('require-in-the-middle').Hook)(['http', 'express', 'router'], (exports, name, folder) => {
          console.log(name, folder && JSON.parse(require('fs').readFileSync(folder + '/package.json')).version);
          return exports;
        });
        require('express');`,
    },
  ],
  [
    'module-alias',
    'deep',
    {
      'main.js': "require('module-alias').addAlias('@lib', __dirname + '/a/b'); console.log(require('@lib/c'));",
      'a/b/c.js': "module.exports = 'deep';",
    },
  ],
  [
    'knex',
    "[ 1, [ '1.js' ] ]",
    {
      'main.js': `const knex = require('knex')({ client: 'better-sqlite3', connection: { filename: ':memory:' }, useNullAsDefault: true });
        knex.migrate.latest().then(console.log).then(() => knex('items')).then(console.log).then(() => knex.destroy());`,
      'migrations/1.js':
        "exports.up = exports.down = (knex) => knex.schema.createTable('items', (t) => t.increments());",
    },
  ],
  [
    '@fastify/autoload',
    'typed',
    {
      'main.js': `require('fastify')().register(require('@fastify/autoload'), { dir: __dirname + '/routes' })
        .inject('/a').then(({ body }) => console.log(body));`,
      'routes/a/index.mts': "export default async (app: any) => void app.get('/', () => 'typed');",
    },
  ],
])('%s prints the same as under real Node', async (_, line, files) => {
  installPackages();
  const folder = folderWith({ 'package.json': '{}', ...files });
  symlinkSync(join(packagesFolder, 'node_modules'), join(folder, 'node_modules'), 'junction');
  const real = printedByNode(folder, 'main.js');
  expect(real).toContain(line);
  expect(await printedAlone(join(folder, 'main.js'))).toEqual(real);
});
