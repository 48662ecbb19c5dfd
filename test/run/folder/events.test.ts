/**
 * The file of events: it says of each input who caused it, as the trace and the causes of `why` do, and is refused when
 * damaged.
 */
import {
  closeSync,
  copyFileSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sha256Node } from '../../../src/platform/sha256.ts';
import {
  eventEndBytes,
  eventHeadBytes,
  eventMagic,
  eventRowBytes,
  eventsPerBlock,
} from '../../../src/run/folder/event-format.ts';
import { EventReader, type StoredEvent } from '../../../src/run/folder/event-reader.ts';
import { openRunFolder, type OpenRun } from '../../../src/run/folder/open.ts';
import { FileSource } from '../../../src/run/folder/trace-files.ts';
import { storeRun } from '../../support/simulations/stored-run.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let root: string;
let folder: string;
let events: EventReader;
let run: OpenRun;
let all: readonly StoredEvent[];

beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'orrery-events-'));
  folder = join(root, 'run');
  await storeRun('examples/ring/lossy-ring.yaml', folder, {
    sets: ['ring.laps=200', 'ring.tokens=8', 'limits.virtualTime=400s'],
  });
  run = openRunFolder(folder, { sha256: sha256Node, acceptPartial: true });
  events = new EventReader(new FileSource(join(folder, 'events')));
  all = Array.from({ length: events.length }, (_, place) => events.at(place));
});

afterAll(() => {
  events.close();
  run.close();
  rmSync(root, { recursive: true });
});

describe('the file of events', () => {
  it('has every input of the trace, in its order, over more than one block', () => {
    const inputs = [...run.trace!.reader.records()].filter(({ kind }) => kind === 'input');
    const told = all.filter(({ origin }) => origin !== 'lost');
    expect(events.length).toBeGreaterThan(eventsPerBlock);
    const words = ({ sequence, at, node }: Pick<StoredEvent, 'sequence' | 'at' | 'node'>): string =>
      `${sequence} ${at} ${node}`;
    expect(told.map(words)).toEqual(inputs.map(words));
    expect(events.tail.hits).toMatchObject([{ fault: 'crack' }]);
  });

  it('names for each message the step that sent it', () => {
    const bySequence = new Map(all.map((event) => [event.sequence, event]));
    const messages = all.filter(({ origin }) => origin === 'message');
    const records = new Map([...run.trace!.reader.records()].map((record) => [record.sequence, record]));
    expect(messages.length).toBeGreaterThan(1_000);
    for (const { sequence, at, cause } of messages) {
      const sender = bySequence.get(cause!)!;
      expect(sender.at).toBeLessThan(at);
      expect(sender.node).toBe((records.get(sequence)!.value as readonly unknown[])[3]);
    }
  });

  it('tells of messages that never came, by the record of their fate', () => {
    const lost = all.find(({ origin }) => origin === 'lost')!;
    const record = [...run.trace!.reader.records()].find(({ sequence }) => sequence === lost.sequence)!;
    expect(record).toMatchObject({
      kind: 'frameFate',
      node: lost.node,
      value: ['lost', expect.stringContaining(` ${lost.kind} `)],
    });
  });

  it('is searched by number and by time', () => {
    const { sequence, at, place } = all[eventsPerBlock + 3]!;
    expect(events.placeOf(sequence)).toBe(place);
    expect(events.at(events.firstFrom('at', at)).at).toBe(at);
    expect(events.firstFrom('at', Infinity)).toBe(events.length);
    const command = [...run.trace!.reader.records()].find(({ kind }) => kind === 'commands')!;
    expect(events.placeOf(command.sequence)).toBeUndefined();
  });
});

it('a file of events that is larger than the memory of most machines is opened at once', () => {
  const path = join(temporaryFolder(), 'events');
  const original = readFileSync(join(folder, 'events'));
  const blocks = 160_000;
  const gap = (blocks - 1) * eventsPerBlock * eventRowBytes;
  const firstBlock = original.subarray(0, eventHeadBytes + eventsPerBlock * eventRowBytes);
  const tail = Buffer.from(JSON.stringify({ ...events.tail, events: blocks * eventsPerBlock }));
  const end = Buffer.alloc(eventEndBytes);
  end.writeUInt32LE(tail.length);
  end.write(eventMagic, 4, 'latin1');
  // Blocks after the first are a hole: 40 GB that take no room on the disk.
  const file = openSync(path, 'w');
  writeSync(file, firstBlock, 0, firstBlock.length, 0);
  writeSync(file, Buffer.concat([tail, end]), 0, tail.length + end.length, firstBlock.length + gap);
  closeSync(file);
  const reader = new EventReader(new FileSource(path));
  expect(statSync(path).size).toBeGreaterThan(40e9);
  expect(reader.length).toBe(blocks * eventsPerBlock);
  expect(reader.at(5)).toEqual(all[5]);
  expect(reader.at(reader.length - 1)).toMatchObject({ sequence: 0, origin: 'world' });
  reader.close();
});

describe('a file of events that is damaged', () => {
  const damaged = (damage: (path: string) => void): string => {
    const path = join(temporaryFolder(), 'events');
    copyFileSync(join(folder, 'events'), path);
    damage(path);
    return path;
  };

  it.each([
    ['cut', 'it is truncated', (path: string) => truncateSync(path, 100_000)],
    ['empty', 'it holds no events', (path: string) => truncateSync(path, 0)],
    ['of another kind', 'it holds no events', (path: string) => writeFileSync(path, 'no events at all, just text')],
    [
      'of another version',
      'it has format 9 and this version reads 2; run it again',
      (path: string) => {
        const bytes = readFileSync(path);
        bytes.writeUInt32LE(9, 8);
        writeFileSync(path, bytes);
      },
    ],
    [
      'shorter than it says',
      'it is damaged',
      (path: string) => {
        const bytes = readFileSync(path);
        writeFileSync(path, Buffer.concat([bytes.subarray(0, 1_000), bytes.subarray(2_000)]));
      },
    ],
  ])('because it is %s is refused in words', (_, words, damage) => {
    const path = damaged(damage);
    const refusal = { name: 'FolderRefused', message: `cannot use ${path}: ${words}` };
    expect(() => new EventReader(new FileSource(path))).toThrow(expect.objectContaining(refusal));
  });
});
