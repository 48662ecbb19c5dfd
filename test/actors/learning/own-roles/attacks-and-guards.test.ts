/** What attacks do to the messages of own roles, and what a guarded learner may not do. */
import { expect, test } from 'vitest';
import {
  claimRows,
  readRound,
  readSent,
  replaceSent,
} from '../../../../src/actors/learning/own-roles/attacked-messages.ts';
import { makeAttacks } from '../../../../src/actors/learning/own-roles/attacks.ts';
import { addGuardsToLibrary, whyRoleIsUnfit } from '../../../../src/actors/learning/own-roles/guarded-role.ts';
import { makeRequestReader, settingFields } from '../../../../src/actors/learning/own-roles/job-requests.ts';
import { noteWiring } from '../../../../src/actors/learning/own-roles/wiring-notes.ts';
import { Step } from '../../../../src/kernel/step.ts';

const blob = (digit) => ({ blob: String(digit).repeat(64), bytes: 8 });
const target = {
  kind: 'Model',
  isModel: true,
  vectorFields: ['weights'],
  isOneVector: true,
  roundField: 'round',
  rowsField: 'rows',
};
const sending = (round, to = 'server-00') => ({
  type: 'send',
  to,
  message: { kind: 'Model', round, weights: blob(round), rows: 10 },
});

function start(name, options) {
  const adversary = makeAttacks([target], 'device').find((one) => one.name === name);
  const config = { training: { model: {}, seed: 1, firstWeights: blob(0), aggregate: { name: 'mean' } } };
  let memory = adversary.start({ self: 'device-00', options, honest: [], liars: ['device-00'], config });
  return (handler, input) => {
    const reaction = adversary[handler](memory, input) ?? {};
    memory = reaction.memory ?? memory;
    return reaction.say;
  };
}

test('an attack replaces only the blobs of vector fields, and reads only a whole round from 0 on', () => {
  const fields = { ...target, isOneVector: false };
  const message = { weights: [blob(1)], other: blob(2), rows: 10 };
  const parts = Object.fromEntries(Object.keys(readSent(message, fields)).map((key) => [key, blob(9)]));
  expect(claimRows(replaceSent(message, fields, parts), fields, 3)).toEqual({
    weights: [blob(9)],
    other: blob(2),
    rows: 30,
  });
  expect([3, -1, 1.5].map((round) => readRound({ round }, target))).toEqual([3, 0, 0]);
});

test('stale replay sends each receiver the vector of lag messages earlier', () => {
  const call = start('stale-replay', { lag: 2 });
  const commands = [sending(1), sending(2), sending(7, 'server-01'), sending(3), sending(4)];
  expect(commands.map((command) => call('speak', command)?.[0].message.weights)).toEqual([
    undefined,
    undefined,
    undefined,
    blob(1),
    blob(2),
  ]);
});

test('a model is forged from the weights with which its node began after it had last sent', () => {
  const call = start('sign-flip', { factor: 1, rowsFactor: 3 });
  const train = (round) =>
    call('speak', { type: 'compute', task: 'learning/train', input: { round, weights: blob(round + 4) } });
  train(1);
  train(2);
  const [first] = call('speak', sending(2));
  train(3);
  const [second] = call('speak', sending(3));
  expect([first.input, second.input]).toMatchObject([
    { origin: blob(5), own: blob(2), round: 2 },
    { origin: blob(7), own: blob(3), round: 3 },
  ]);
  const [, forged] = call('notice', { type: 'computed', key: first.key, result: { update: blob(9), rowsFactor: 2 } });
  expect(forged.message).toEqual({ kind: 'Model', round: 2, weights: blob(9), rows: 60 });
  expect(call('notice', { type: 'computeFailed', key: second.key, reason: 'bad' })[0]).toEqual(sending(3));
});

const makeRole = (parts) =>
  addGuardsToLibrary({ tasks: [] }, 'device').completeRole({ name: 'device', machine: {}, tasks: [], ...parts });

test('a guarded learner may have own jobs, but no tasks or acts of its own, and may not be a changed copy', () => {
  const training = { dataset: 'sites', learners: { role: 'device' } };
  const why = (role) => whyRoleIsUnfit(role, training);
  expect(why(makeRole({ tasks: [{ name: 'own-job/mine' }] }))).toBeUndefined();
  expect(why(makeRole({ tasks: [{ name: 'own-job/mine' }, { name: 'peek' }] }))).toContain('has tasks of its own');
  expect(why(makeRole({ acts: [{}] }))).toContain('has acts of its own');
  expect(why({ ...makeRole(), peek: true })).toContain('differs in peek');
  expect(why({ ...makeRole(), machine: {} })).toContain('would get the rows');
  expect(why({ name: 'server' })).toBeUndefined();
});

test.each([
  [[{}], { mine: 1 }],
  [undefined, {}],
])(
  'with the acts %j, a rule of recovery sees the entries %j and cannot change the privacy account',
  (acts, visible) => {
    const seen = [];
    const inAnotherNetwork = (vault) => {
      seen.push(vault);
      return { ...vault, 'site/account': 'forged' };
    };
    const vault = { mine: 1, 'site/account': 'spent' };
    expect(makeRole({ acts, recovery: { inAnotherNetwork } }).recovery.inAnotherNetwork(vault)).toEqual(vault);
    expect(seen).toEqual([visible]);
  },
);

test('a request has either epochs or steps, and a rate from 0 on', () => {
  const read = makeRequestReader('train', settingFields);
  expect(read({ rate: 0, localEpochs: 1, localSteps: undefined })).toStrictEqual({ rate: 0, localEpochs: 1 });
  expect(() => read({ localEpochs: 1, localSteps: 1 })).toThrow('has both');
  expect(() => read({ rate: -1 })).toThrow('rate');
});

test('the wiring of an own job has each vector with its sender and counts, and only the settings outside lists', () => {
  const step = new Step({}, {});
  const given = { beta: 0.5, parts: [{ from: 'device-01', rows: 4, loss: 0.5, update: blob(1) }] };
  noteWiring(
    { step, training: { firstWeights: blob(0) } },
    'mine',
    { round: 1, job: 'mine', given },
    { gives: { sum: blob(2) } },
  );
  const { takes, settings, gives } = step.commands[0].data;
  expect([takes, settings, gives]).toEqual([
    [['parts[].update', '1'.repeat(16), 'device-01', { rows: 4 }]],
    [['beta', 0.5]],
    [['sum', '2'.repeat(16)]],
  ]);
});
