/** How an aggregator gives its workers their shards and the open round, and when it has them removed. */
import { expect, it } from 'vitest';
import {
  cutMissingShards,
  cutTaskName,
  openNextRound,
  openRoundFor,
} from '../../../../src/actors/learning/aggregator/assigning-workers.ts';
import {
  allWorkersAskedToJoin,
  enoughWorkersAskedToJoin,
  joiningHandlers,
} from '../../../../src/actors/learning/aggregator/joining.ts';
import {
  accuseIfContradicted,
  dropLostSite,
  provesEquivocation,
  removalHandlers,
} from '../../../../src/actors/learning/aggregator/removing.ts';
import { findWorker } from '../../../../src/actors/learning/aggregator/worker-table.ts';
import { makeRosterTree } from '../../../../src/actors/learning/roster-tree.ts';
import { deviceFailed } from '../../../../src/kernel/node/tasks.ts';
import { issued, listRejections, listSent, stepOver } from '../../../support/recorded-steps.ts';
import { publicKeysOf, signedFrame } from '../../../support/values/signatures.ts';
import { admitted, aggregatorWith, awaited, blob, self, worker } from './states.ts';

const holding = (fields = {}, index = 0) =>
  awaited(index, { holds: true, asked: null, given: null, pace: null, ...fields });
const firstRowOf = ({ state }) => findWorker(state.workers, worker(0));

it.each([
  [{}, false, true],
  [{ resting: true }, false, false],
  [{ cut: 'underWay' }, false, false],
  [{ holds: false }, false, false],
  [{ suspected: true }, false, false],
  [{ update: 'refused' }, true, false],
  [{ leaving: 'left' }, false, false],
  [{ knownRound: 4 }, false, true],
  [{ knownRound: 5 }, false, false],
  [{ knownRound: 5 }, true, true],
])('for a worker with %j and mustResend: %s, that it is sent the open round is %s', (fields, mustResend, isSent) => {
  const step = stepOver(aggregatorWith({ workers: [holding(fields)], ledger: { carried: { broadcast: blob('b') } } }));
  openRoundFor(step, worker(0), mustResend);
  const message = { kind: 'RoundOpened', round: 5, weights: blob('m4'), broadcast: blob('b') };
  expect(issued(step, 'send')).toMatchObject(isSent ? [{ to: worker(0), message }] : []);
});

it('a new round forgets the updates and failures of the last one, and an open round keeps its own', () => {
  const workers = [holding({ update: { frame: 'signed' } }), holding({ update: 'refused', failure: 'NaN' }, 1)];
  const [next, same, over] = [{ openRound: 4 }, {}, { options: { rounds: 4 } }].map((changes) =>
    stepOver(aggregatorWith({ workers, offered: {}, ...changes })),
  );
  for (const step of [next, same, over]) openNextRound(step);
  expect(next.state).toMatchObject({ openRound: 5, offered: null });
  expect(firstRowOf(next)).toMatchObject({ update: null, previous: 'signed' });
  expect(findWorker(next.state.workers, worker(1))).toMatchObject({ update: null, failure: null });
  expect([firstRowOf(same), same.commands, over.state.openRound, over.commands]).toEqual([workers[0], [], 0, []]);
});

it.each([
  [{ train: blob('rows') }, 2, [[0, 1, 2, 3]]],
  [{ train: blob('rows'), dealtTo: [0, 1, 7] }, 2, [[0, 1, 7]]],
  [{ train: null }, 2, [[0, 1]]],
  [{ train: null }, 4, []],
])(
  'under %j, a worker that is admitted among %i, of whom 3 are committed, gets its shard of a division among %j',
  (options, among, divisions) => {
    const step = stepOver(
      aggregatorWith({ options, ledger: { workers: admitted(3) }, workers: [holding({ cut: 'wanted', among })] }),
    );
    cutMissingShards(step);
    expect(issued(step, 'compute').map(({ input }) => input.workers)).toEqual(
      divisions.map((indices) => indices.map(worker)),
    );
  },
);

it.each([
  [{}, 6, 6, null],
  [{}, 0, 0, 'emptyShare'],
  [{ sites: { samplesMax: 99 } }, 1, 99, null],
  [{ sites: { samplesMax: 99 }, samplesEach: 1 }, 6, 1, null],
  [{ consent: { rows: 'enrolled' }, enrolledWeights: { rowsPerSample: 2, rowsMax: 10 } }, 0, 5, null],
])('under %j, a shard of %i samples limits the weight of its worker to %i', (options, samples, weightMax, leaving) => {
  const step = stepOver(aggregatorWith({ options, workers: [holding({ cut: 'underWay', holds: false })] }));
  joiningHandlers.distributeShards(step, {
    task: cutTaskName,
    key: `${worker(0)}/1`,
    result: { shard: blob('s'), samples },
  });
  expect(firstRowOf(step)).toMatchObject({ cut: 'known', samples: weightMax, leaving });
});

it.each([
  [deviceFailed, { cut: 'wanted', leaving: null }],
  ['no rows', { leaving: 'emptyShare' }],
])('a shard that failed with "%s" leaves its worker with %j', (reason, row) => {
  const step = stepOver(aggregatorWith({ workers: [holding({ cut: 'underWay' })] }));
  joiningHandlers.handleFailedShardTask(step, { task: cutTaskName, key: `${worker(0)}/1`, reason });
  expect(firstRowOf(step)).toMatchObject(row);
});

it.each([
  ['s', null, true],
  ['older', blob('s'), false],
])('a worker that holds the shard "%s" keeps it only if it is its present one', (held, shard, kept) => {
  const step = stepOver(aggregatorWith({ workers: [holding({ shard: blob('s') })] }));
  joiningHandlers.handleJoinRequest(step, { from: worker(0), message: { attempt: 2, holding: held } });
  expect(issued(step, 'send')).toMatchObject([
    { message: { kind: 'JoinAccepted', attempt: 2, shard, kept, samples: 10 } },
  ]);
});

it.each([
  ['client-00', 'left', false],
  [worker(0), 'equivocation', false],
  [worker(0), 'left', true],
])('that %s may join after the removal "%s" is %s', (from, removed, mayJoin) => {
  const step = stepOver(aggregatorWith({ ledger: { model: null, workers: admitted(1, removed) } }));
  joiningHandlers.handleJoinRequest(step, { from, message: { attempt: 1 } });
  expect([listRejections(step), listSent(step)]).toEqual(
    mayJoin ? [[], ['worker-00 Redirected']] : [['foreignApplicant'], []],
  );
});

it.each([
  [2, {}, false, false],
  [3, {}, true, false],
  [4, {}, true, true],
  [4, { aggregate: { name: 'median', byzantine: 2 } }, false, true],
])(
  '%i of 4 workers under %j begin a training only if they are a quorum and enough for the rule',
  (count, options, areEnough, areAll) => {
    const context = aggregatorWith({
      options,
      applicants: makeRosterTree(admitted(count).map(({ worker: node }) => ({ node }))),
    });
    expect([enoughWorkersAskedToJoin({ context }), allWorkersAskedToJoin({ context })]).toEqual([areEnough, areAll]);
  },
);

it.each([
  ['one of three sites is silent for a minute', 1, {}, 60e6],
  ['it is silent for less', 0, {}, 60e6 - 1],
  ['two sites are silent', 0, { workers: [0, 1].map((index) => holding({ suspected: true }, index)) }, 60e6],
  ['there are four sites', 0, { ledger: {} }, 60e6],
  ['the scenario asks for all sites', 0, { options: { dataset: 'sites', quorum: 1 } }, 60e6],
  ['two sites are a quorum', 0, { options: { dataset: 'sites', quorum: 0.6 } }, 60e6],
  ['the rows are dealt', 0, { options: {} }, 60e6],
])('if %s, a member asks for %i removals', (_, count, changes, nowUs) => {
  const step = stepOver(
    aggregatorWith({
      options: { dataset: 'sites' },
      ledger: { workers: admitted(3) },
      workers: [holding({ suspected: true })],
      ...changes,
    }),
    nowUs,
  );
  dropLostSite(step);
  expect(listSent(step)).toHaveLength(count);
});

const claimOf = (digit: string, round = 5, from = worker(0)) =>
  signedFrame({
    from,
    incarnation: 0,
    to: self,
    message: { kind: 'UpdateClaimed', round, digest: digit.repeat(64), samples: 10 },
  });
const publicKeys = publicKeysOf([worker(0)]);
const [first, second] = [claimOf('a'), claimOf('b')];

it('only two signed claims of one worker and round with different updates prove an equivocation', () => {
  const forged = { ...second, signature: first.signature };
  const pairs = [
    [first, forged],
    [forged, first],
    [first, { ...first }],
    [first, claimOf('b', 6)],
    [first, claimOf('b', 5, worker(1))],
    [first],
  ];
  expect(pairs.map((frames) => provesEquivocation({ publicKeys }, worker(0), frames))).toEqual(pairs.map(() => false));
});

it.each([{ update: { frame: first } }, { previous: first }])(
  'a worker that contradicts its accepted or its previous update is refused and removed',
  (fields) => {
    const step = stepOver(aggregatorWith({ publicKeys, workers: [holding(fields)] }));
    accuseIfContradicted(step, worker(0), second);
    expect(firstRowOf(step)).toMatchObject({ update: 'refused', leaving: 'equivocation' });
    expect(issued(step, 'send')).toMatchObject([{ message: { kind: 'RemovalRequested', proof: [first, second] } }]);
  },
);

it.each([
  ['worker-01', 'left', 'foreignMember'],
  ['aggregator-01', 'equivocation', 'unprovenEquivocation'],
])('a leader removes no worker at the bare word of %s for "%s"', (from, reason, rejection) => {
  const step = stepOver(aggregatorWith({ publicKeys, agreement: { standing: 'leader' } }));
  removalHandlers.handleRemovalRequest(step, { from, message: { worker: worker(0), reason, proof: [first, first] } });
  expect(step.commands).toMatchObject([{ type: 'reject', reason: rejection }]);
});
