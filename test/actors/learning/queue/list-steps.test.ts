/** Single steps in which a steward changes its list of trainings, or takes the list of another node. */
import { expect, test } from 'vitest';
import { listChangesPart, proposeToList } from '../../../../src/actors/learning/queue/changes.ts';
import { listGossipPart } from '../../../../src/actors/learning/queue/gossip.ts';
import { versionsPerKey } from '../../../../src/authoring/protocols/roster/signed-roster.ts';

const makeEntry = (state, fields) => ({
  number: 1,
  id: 'first',
  name: 'visits',
  state,
  reason: null,
  files: [],
  scenario: {},
  ...fields,
});
const makeList = (version, state) => ({ version, signature: `${version} ${state}`, trainings: [makeEntry(state)] });

/** A step that notes what it signs, stores and answers. */
function makeStep(list, { isRegistrar = false, ...fields } = {}) {
  const effects = [];
  const step = {
    effects,
    isRegistrar,
    mono: 0,
    state: {
      list,
      listChanges: [],
      roster: { version: 1 },
      config: { node: 'worker-00' },
      saveRosterAt: null,
      ...fields,
    },
    set: (changes) => Object.assign(step.state, changes),
    act: ({ input }) => effects.push(`sign ${input.version} ${input.trainings.map(({ state }) => state).join()}`),
    store: (_, { version }) => effects.push(`store ${version}`),
    callBack: (_, declined) => effects.push(declined?.reason ?? 'done'),
    replyToMember: (_, answer) => effects.push(answer?.version ?? null),
    awaits: () => false,
    isDueElseWake: (mono) => mono <= 0,
    observe() {},
    log() {},
    warnOnce() {},
  };
  return step;
}

test.each([
  ['running', { kind: 'stop', id: 'first', isForced: false }, 'sign 6 stopping'],
  ['running', { kind: 'stop', id: 'first', isForced: true }, 'sign 6 stopped'],
  ['queued', { kind: 'stop', id: 'first', isForced: false }, 'sign 6 stopped'],
  ['finished', { kind: 'stop', id: 'first', isForced: true }, 'done'],
  ['running', { kind: 'update', from: makeEntry('running'), changes: { state: 'finished' } }, 'sign 6 finished'],
  ['stopping', { kind: 'update', from: makeEntry('preparing'), changes: { state: 'running' } }, 'done'],
  ['running', { kind: 'update', from: makeEntry('running', { number: 2 }), changes: { state: 'failed' } }, 'done'],
  ['running', { kind: 'add', id: 'second', submission: { name: 'b' }, takenNames: [] }, 'sign 6 running,queued'],
  ['running', { kind: 'add', id: 'first', submission: { name: 'b' }, takenNames: [] }, 'done'],
])('a list whose training is %s answers the proposal %j with "%s"', (state, proposal, effect) => {
  const step = makeStep(makeList(5, state), { isRegistrar: true });
  proposeToList(step, proposal, []);
  listChangesPart.advance(step);
  expect(step.effects).toEqual([effect]);
});

const newKey = { roster: { version: versionsPerKey + 1 } };

test.each([
  ['running', [6, 'finished'], {}, 'store 6'],
  ['running', [5, 'running'], {}, 'done'],
  ['running', [4, 'queued'], {}, 'done'],
  ['running', [6, 'queued'], {}, 'contradiction'],
  ['running', [5, 'finished'], {}, 'contradiction'],
  ['running', [4, 'finished'], {}, 'contradiction'],
  ['running', [7, 'queued'], { isRegistrar: true }, 'sign 8 running'],
  ['running', [6, 'finished'], newKey, 'badList'],
  ['running', [versionsPerKey + 1, 'queued'], newKey, `store ${versionsPerKey + 1}`],
  ['finished', [versionsPerKey + 1, 'running'], newKey, 'badList'],
])(
  'a steward at version 5 whose training is %s takes the list %j under %j with "%s"',
  (state, offered, fields, effect) => {
    const step = makeStep(makeList(5, state), fields);
    proposeToList(step, { kind: 'offer' }, []);
    listChangesPart.callbacks.listVerified(step, { list: makeList(...offered) }, 'bootstrap-00');
    expect(step.effects).toEqual([effect]);
  },
);

test.each([
  [null, 6, 'done'],
  ['diskFull', 5, 'notStored'],
])('after a save with the failure %s the steward has version %i', (failure, version, effect) => {
  const step = makeStep(makeList(5, 'running'));
  proposeToList(step, { kind: 'offer' }, []);
  listChangesPart.callbacks.listSaved(step, failure, makeList(6, 'finished'));
  expect([step.state.list.version, step.effects]).toEqual([version, [effect]]);
});

test('a list is not taken before the roster is on the disk', () => {
  const outcomes = [null, 9].map((saveRosterAt) => {
    const step = makeStep(makeList(5, 'running'), { saveRosterAt });
    listGossipPart.callbacks.takeList(step, { peer: 'bootstrap-00', body: { rosterVersion: 1 }, failure: null });
    return [step.state.listChanges.length, step.effects];
  });
  expect(outcomes).toEqual([
    [1, []],
    [0, ['rosterUnsaved']],
  ]);
});

test.each([
  [4, 'other', 9, [5]],
  [5, 'other', 9, [5]],
  [5, '5 running', 9, []],
  [5, '5 running', 0, [null]],
  [6, 'other', 0, [null]],
])(
  'a question with version %i and the signature "%s" that may wait until %i gets %j',
  (version, signature, until, answers) => {
    const heldQuestions = [{ question: { version, signature }, until }];
    const step = makeStep(makeList(5, 'running'), { isRegistrar: true, heldQuestions });
    listGossipPart.advance(step);
    expect([step.effects, step.state.heldQuestions.length]).toEqual([answers, 1 - answers.length]);
  },
);
