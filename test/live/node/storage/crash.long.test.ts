/** A node that is killed at any moment has kept what it acknowledged: records, their blobs, and its journal. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import type { Value } from '../../../../src/kernel/codec.ts';
import { readJournal } from '../../../../src/live/node/storage/journal-reader.ts';
import { journalPath } from '../../../../src/live/node/storage/journals.ts';
import { openNodeFolder } from '../../../../src/live/node/storage/open-node-folder.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const program = fileURLToPath(new URL('killed-node.ts', import.meta.url));

/** How often the node is killed, all lives being in one folder. */
const lives = 12;

interface Acknowledged {
  /** The last number that was acknowledged of each key. */
  readonly saved: Map<string, number>;
  /** The last number that was flushed to the journal. */
  flushed: number;
}

/** Runs the node until it has said so many lines, kills it, and adds what it had acknowledged by then. */
async function runAndKill(path: string, linesMin: number, acknowledged: Acknowledged): Promise<void> {
  const node = spawn(process.execPath, [program, path], { stdio: ['ignore', 'pipe', 'inherit'] });
  let text = '';
  node.stdout.setEncoding('utf8').on('data', (part: string) => {
    text += part;
    if (text.split('\n').length > linesMin) node.kill('SIGKILL');
  });
  const [, signal] = (await once(node, 'close')) as [number | null, string | null];
  expect(signal).toBe('SIGKILL');
  acknowledged.flushed = -1;
  // A last line without its end was never said whole.
  for (const line of text.split('\n').slice(0, -1)) {
    const [what, key, number] = line.split(' ');
    if (what === 'saved') acknowledged.saved.set(key!, Number(number));
    if (what === 'flushed') acknowledged.flushed = Number(key);
  }
}

function expectRecords(records: { readonly [key: string]: Value }, { saved }: Acknowledged): void {
  for (const [key, number] of saved) expect((records[key] as { number: number }).number).toBeGreaterThanOrEqual(number);
}

/** Entries stand in order without a gap, and reach at least as far as was flushed. */
function expectJournal(path: string, life: number, { flushed }: Acknowledged): void {
  let expected = life * 1_000_000 * 5;
  for (const value of readJournal(journalPath(path, life))) {
    const { number, entry } = value as { number: number; entry: number };
    expect(number * 5 + entry).toBe(expected);
    expected += 1;
  }
  expect(expected).toBeGreaterThanOrEqual((flushed + 1) * 5);
}

it('nothing that a killed node had acknowledged is lost', async () => {
  const path = temporaryFolder();
  const acknowledged: Acknowledged = { saved: new Map(), flushed: -1 };
  for (let life = 0; life < lives; life += 1) {
    await runAndKill(path, 1 + ((life * 37) % 101), acknowledged);
    const folder = openNodeFolder(path);
    expect(folder.lives).toBe(life + 1);
    const blobs: number[] = [];
    const { records, damaged } = folder.records.restore((bytes) => blobs.push(bytes.length));
    folder.close();
    expect(damaged).toEqual([]);
    expectRecords(records, acknowledged);
    expect(blobs.length).toBeLessThanOrEqual(Object.keys(records).length);
    expectJournal(path, life, acknowledged);
  }
});
