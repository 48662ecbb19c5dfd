/**
 * Runs that are read while they are written: what stood there at one moment is a whole run, whatever is appended then.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { recordsPerSegment } from '../../../src/judge/trace-format.ts';
import { TraceWriter } from '../../../src/judge/trace.ts';
import { encode } from '../../../src/kernel/codec.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { RunFolder } from '../../../src/run/folder.ts';
import { openUnfinished } from '../../../src/run/folder/open-unfinished.ts';
import type { RunRecorder } from '../../../src/run/recorder.ts';
import { RunInMemory } from '../../../src/run/run-in-memory.ts';
import { manyInputs, smallHeader } from '../../support/simulations/memory-trace.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** Writes records through a recorder, each of them an event that the one before it has caused. */
function writingTo(recorder: RunRecorder) {
  const trace = new TraceWriter({
    header: smallHeader,
    sha256: sha256Node,
    onSegment: (segment) => recorder.appendSegment(segment),
  });
  recorder.openTrace(trace);
  const witness = recorder.witness!(() => trace.sequence - 1);
  return {
    trace,
    write: (count: number): void => {
      for (const { kind, at, node, value } of manyInputs(count)) {
        const [step, id] = [trace.sequence, smallHeader.nodes[node]!];
        witness.input(step, at, id, { at, mono: at, dice: 1, event: { type: 'ticked' } }, step === 0 ? null : step - 1);
        trace.append(kind, at, node, encode(value));
      }
    },
  };
}

const shown = recordsPerSegment + 100;

it('a folder is read as far as it was when it was shown last, and then is a finished run', () => {
  const path = join(temporaryFolder(), 'run');
  const folder = new RunFolder({ path, measures: [] });
  folder.writeScenario('name: tiny\n');
  const { trace, write } = writingTo(folder);
  write(shown);
  folder.show({ virtualUs: 7, events: shown, wallSeconds: 0, round: null, rounds: null, measures: {} });
  write(2 * recordsPerSegment);

  const { progress, scenario, trace: stored, events, close } = openUnfinished(`${path}.tmp`, sha256Node);
  expect({ at: progress.at, scenario }).toEqual({ at: 7, scenario: 'name: tiny\n' });
  expect([...stored.reader.records()]).toHaveLength(shown);
  expect(stored.verify()).toBeUndefined();
  expect(events.length).toBe(shown);
  expect(events.at(shown - 1)).toMatchObject({ sequence: shown - 1, cause: shown - 2, kind: 'ticked' });
  events.close();
  close();
  trace.finish();
  folder.abandon();
  expect(existsSync(`${path}.tmp`)).toBe(false);
});

it('a run in memory can be read at any moment, up to as many bytes as it may have', () => {
  let isFull = false;
  const memory = new RunInMemory(sha256Node, 1_000_000, () => {
    isFull = true;
  });
  const { write } = writingTo(memory);
  write(shown);
  const [early, events] = [memory.chain('trace'), memory.events()];
  write(10);
  expect([...early.reader.records()]).toHaveLength(shown);
  expect(early.verify()).toBeUndefined();
  expect(events.length).toBe(shown);
  expect(memory.events().at(shown + 9)).toMatchObject({ sequence: shown + 9, cause: shown + 8 });
  expect(isFull).toBe(false);
  for (let more = 0; more < 20; more += 1) write(recordsPerSegment);
  expect(isFull).toBe(true);
});
