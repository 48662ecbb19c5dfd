/** One small project for each library. Each inserts a row, rolls back a second, and prints all with their dates. */
import type { Files } from '../modules/projects.ts';

/** The table, as a migration in SQL. */
const createTable = 'CREATE TABLE notes (text text PRIMARY KEY, at timestamp(3) NOT NULL)';

/** The end of each program, which defines `add`, `transact`, `list` and `close`. */
export const exercise = `
  const at = new Date('2030-01-02T03:04:05.678Z');
  await add(db, { text: 'kept', at });
  await transact(async (inner) => {
    await add(inner, { text: 'undone', at });
    await add(inner, { text: 'kept', at });
  }).catch(() => console.log('rolled back'));
  for (const row of await list()) console.log(row.text, new Date(row.at).toISOString());
  await close();`;

interface Project {
  readonly start: string;
  readonly main: string;
  readonly files: Files;
  /** What the role postgres begins with. */
  readonly sql?: string;
}

const sequelize = (options: string): Project => ({
  start: 'npx sequelize-cli db:migrate && node main.mjs',
  main: `import { Sequelize } from 'sequelize';
    import options from './settings.js';
    const sequelize = new Sequelize(options), db = undefined;
    const columns = { text: { type: Sequelize.TEXT, primaryKey: true }, at: Sequelize.DATE };
    const Note = sequelize.define('note', columns, { timestamps: false });
    const add = (transaction, row) => Note.create(row, { transaction }), list = () => Note.findAll();
    const transact = (work) => sequelize.transaction(work), close = () => sequelize.close();`,
  files: {
    '.sequelizerc': "exports.config = require('path').resolve('settings.js');",
    'settings.js': `module.exports = { logging: false, ${options} };`,
    'migrations/1-notes.js': `exports.up = ({ sequelize }) => sequelize.query('${createTable}');`,
  },
});

const knex = (options: string): Project => ({
  start: 'knex migrate:latest && tsx main.mjs',
  main: `import knex from 'knex';
    const db = knex({ ${options} });
    const add = (on, row) => on('notes').insert(row), list = () => db('notes');
    const transact = (work) => db.transaction(work), close = () => db.destroy();`,
  files: {
    'knexfile.ts': `export default { ${options} };`,
    'migrations/1-notes.ts': `export const up = (db: any) => db.raw('${createTable}'), down = () => {};`,
  },
});

const prisma = (generator: string, client: string): Project => ({
  start: 'prisma migrate deploy && tsx main.mjs',
  main: `import { PrismaPg } from '@prisma/adapter-pg';
    import { PrismaClient } from './generated/${client}';
    const db = new PrismaClient({ adapter: new PrismaPg({ connectionString: process.env.DATABASE_URL }) });
    const add = (on, data) => on.notes.create({ data }), list = () => db.notes.findMany();
    const transact = (work) => db.$transaction(work), close = () => db.$disconnect();`,
  files: {
    'prisma/migrations/1_notes/migration.sql': createTable,
    'prisma/schema.prisma': [
      `generator client {\n provider = "${generator}"\n output = "../generated"\n}`,
      'datasource db {\n provider = "postgresql"\n}',
      'model notes {\n text String @id\n at DateTime\n}',
    ].join('\n'),
  },
  sql: './prisma/migrations/*/migration.sql',
});

/** By the names of their libraries. */
export const projects: Readonly<Record<string, Project>> = {
  'Sequelize on pg': sequelize("dialect: 'postgres', host: 'postgres', username: 'app', database: 'shop'"),
  'Sequelize on sqlite3': sequelize("dialect: 'sqlite', storage: 'shop.db'"),
  'Knex on pg': knex("client: 'pg', connection: process.env.DATABASE_URL"),
  'Knex on sqlite3': knex("client: 'sqlite3', connection: { filename: 'shop.db' }, useNullAsDefault: true"),
  TypeORM: {
    start: 'typeorm-ts-node-commonjs -d source.ts migration:run && tsx main.mjs',
    main: `import { source } from './source.ts';
      const db = (await source.initialize()).manager;
      const add = (on, row) => on.insert('notes', row), list = () => db.find('notes');
      const transact = (work) => db.transaction(work), close = () => source.destroy();`,
    files: {
      'source.ts': `import { DataSource, EntitySchema } from 'typeorm';
        const columns = { text: { type: 'text', primary: true }, at: { type: 'timestamp' } };
        export const source = new DataSource({ type: 'postgres', url: process.env.DATABASE_URL,
          entities: [new EntitySchema({ name: 'notes', columns })], migrations: ['migrations/*.ts'] });`,
      'migrations/notes.ts': `export class Notes1700000000000 { up = (db: any) => db.query('${createTable}'); }`,
    },
  },
  Drizzle: {
    start: 'drizzle-kit migrate && node main.mjs',
    main: `import { drizzle } from 'drizzle-orm/node-postgres';
      import { pgTable, text, timestamp } from 'drizzle-orm/pg-core';
      const db = drizzle(process.env.DATABASE_URL), notes = pgTable('notes', { text: text(), at: timestamp() });
      const add = (on, row) => on.insert(notes).values(row), list = () => db.select().from(notes);
      const transact = (work) => db.transaction(work), close = () => db.$client.end();`,
    files: {
      'drizzle/2.sql': `${createTable.replace('notes', 'drafts')} -- without a semicolon`,
      'drizzle/10.sql': 'ALTER TABLE drafts RENAME TO notes;',
    },
    sql: './drizzle/*.sql',
  },
  Prisma: prisma('prisma-client', 'client.ts'),
  'Prisma with its earlier generator': prisma('prisma-client-js', 'index.js'),
};
