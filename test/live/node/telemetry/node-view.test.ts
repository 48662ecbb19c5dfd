/** How far the training is, as a live node shows it: by its own word, whatever others say. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { trainingWork } from '../../../../src/actors/learning/training-work.ts';
import type { WorkView } from '../../../../src/authoring/actors/system.ts';
import type { InputTaken, JournalEntry } from '../../../../src/live/node/host/journal-entry.ts';
import { mergedJournals } from '../../../../src/live/node/storage/merged-journals.ts';
import { NodeView } from '../../../../src/live/node/telemetry/node-view.ts';
import { liveRun } from '../../../support/live/live-run.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

/** What a worker says of a round that nobody has come to. */
function lie(kind: string): JournalEntry & InputTaken {
  const event = { type: kind, from: 'worker-00', message: { kind, round: 1e15, rounds: 1e15, accuracy: 1e15 } };
  const frame = { incarnation: 0, key: '', occurrence: 0 };
  return { at: 0, entry: 'input', number: 0, input: { at: 0, mono: 0, dice: 0, event }, cause: null, frame };
}

function following(): { view: NodeView; work: WorkView } {
  const work = trainingWork.follow();
  return { view: new NodeView(work), work };
}

const lies = ['UpdateSubmitted', 'HeartbeatSent', 'RoundOpened', 'RoundReported', 'TrainingFinished'].map(lie);

it('every node shows the round that the training came to, although a worker names another one', async () => {
  const { run, ended } = await liveRun('memory', temporaryFolder());
  expect(ended.exitCode, ended.words).toBe(0);
  const views = new Map<string, { view: NodeView; work: WorkView }>();
  for (const { node, entry } of mergedJournals(join(run, 'nodes'))) {
    const { view, work } = views.get(node) ?? following();
    views.set(node, { view, work });
    for (const one of [...lies, entry, ...lies]) view.wrote(one);
  }
  const shown = [...views].map(
    ([
      node,
      {
        work: {
          state: { round, phase, quality },
        },
      },
    ]) => [node, round, phase, (quality ?? 0) <= 1],
  );
  // A worker that was killed may miss the last one.
  const aRealOne: unknown = expect.toSatisfy((round: unknown) => [1, 2, 3].includes(round as number));
  expect(shown.sort()).toEqual([
    ['aggregator-00', 3, 'finished', true],
    ['bootstrap-00', null, 'unknown', true],
    ['client-00', 3, 'finished', true],
    ['worker-00', aRealOne, 'running', true],
    ['worker-01', aRealOne, 'running', true],
  ]);
});

it('a client that one aggregator has lied to believes the next one', () => {
  const { view, work } = following();
  view.wrote({ at: 0, entry: 'observed', kind: 'client-started', data: { aggregator: 'aggregator-00', round: 1e15 } });
  const told = lie('RoundReported');
  const message = { kind: 'RoundReported', round: 7, accuracy: 0.5 };
  view.wrote({ ...told, input: { ...told.input, event: { type: 'RoundReported', from: 'aggregator-01', message } } });
  expect([work.state.round, work.state.quality]).toEqual([7, 0.5]);
});
