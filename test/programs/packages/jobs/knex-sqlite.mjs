import knex from 'knex';

const db = knex({ client: 'better-sqlite3', connection: { filename: 'shop.db' }, useNullAsDefault: true });
console.log(await db.raw('pragma journal_mode = wal'));
await db.schema.createTable('payments', (table) => {
  table.increments();
  table.string('key').unique();
  table.integer('cents');
  table.boolean('paid');
});

const pay = (key) => db.transaction((inner) => inner('payments').insert({ key, cents: 5, paid: true }).returning('id'));
for (const { value, reason } of await Promise.allSettled(['a', 'b', 'a'].map(pay))) {
  console.log(value ?? `${reason.code} ${reason.message}`);
}
await db('payments').insert({ key: 'a', cents: 7 }).onConflict('key').merge();
await db.schema.alterTable('payments', (table) => table.dropColumn('paid'));
console.log(await db('payments').orderBy('id'));
await db.destroy();
