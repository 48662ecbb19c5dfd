/** Runs the probes of probes.ts, under Node or as part of a simulated program. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client, DatabaseError } from 'pg';
import { probeSchema } from './probes.ts';

interface Connection {
  readonly client: Client;
  readonly heard: string[];
  pending?: Promise<void>;
}

async function ask({ client, heard }: Connection, text: string, isNamed: boolean): Promise<string> {
  if (text === '\\heard') return heard.join();
  if (text === '\\close') return client.end().then(() => '');
  const results = await client.query({ text, rowMode: 'array', ...(isNamed && { name: text.slice(0, 60) }) });
  return [results].flat().at(-1)!.rows.join(' ');
}

/** Gives the lines of a probe whose results are not as written. */
export async function runProbe(probe: string, connect: () => Promise<Client>): Promise<string[]> {
  const connections = new Map<string, Connection>();
  for (const name of 'abc') {
    const heard: string[] = [];
    const client = (await connect()).on('notification', ({ payload }) => heard.push(payload!));
    connections.set(name, { client, heard });
  }
  await connections.get('a')!.client.query(probeSchema);

  const wrong: string[] = [];
  let last = '';
  for (const line of probe.trim().split(/\n\s*/u)) {
    const [sql, expected] = line.slice(3).split(/ => ?/u);
    const connection = connections.get(line[0]!)!;
    await connection.pending;
    connection.pending = ask(connection, sql!.replace('$last', `'${last}'`), line[1] === '!').then(
      (result) => {
        last = result;
        if (result !== (expected ?? result)) wrong.push(`${line}, but: ${result}`);
      },
      ({ code, message }: DatabaseError) => {
        if (code === undefined || code !== expected) wrong.push(`${line}, but: ${code} ${message}`);
      },
    );
    // The pause fixes the order in the simulation. Results do not depend on it.
    await (line[1] === '&' ? sleep(10) : connection.pending);
  }
  for (const { pending } of connections.values()) await pending;
  for (const { client } of connections.values()) await client.end();
  return wrong;
}
