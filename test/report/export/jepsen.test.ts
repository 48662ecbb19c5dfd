/** `orrery export --format jepsen`: the lines of a history, and the model that is chosen for them. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Value, ValueMap } from '../../../src/kernel/codec.ts';
import { chooseModel, type JepsenFlags } from '../../../src/report/export/jepsen/choose-model.ts';
import { toEdn } from '../../../src/report/export/jepsen/edn.ts';
import { Translation } from '../../../src/report/export/jepsen/translation.ts';
import { observed } from '../../support/simulations/observations.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { exportHistory, recordDatabase } from './histories.ts';

test('a history has every outcome and the faults, and a client gets a new process after an open call', async () => {
  const call = (number: number, name: string, value?: string) => ({
    id: `c1-${number}`,
    at: `${number}s`,
    name,
    input: { key: 'a', value },
  });
  const folder = await recordDatabase({
    disk: { save: '200ms' },
    operate: [call(1, 'put', ':x "1"'), call(2, 'put', '2'), call(3, 'put', '3'), call(4, 'get')],
    faults: [{ id: 'cut', at: '2001ms', powerOff: { db: 1 }, restart: '1500ms' }],
  });
  const place = temporaryFolder();
  const out = join(place, 'history.edn');
  await exportHistory(folder, '--model', 'calls', '--out', out);
  expect(await exportHistory(folder, '--out', out)).toMatchObject({
    exitCode: 0,
    words: ['The history is written for the model rw-register.'],
  });
  expect(readdirSync(place)).toEqual(['history.edn']);

  const text = readFileSync(out, 'utf8');
  expect(text).toMatch(/^\{:index 0, :time 1000000000, /u);
  expect(text.replaceAll(/:time \d+, |, :node "db-00"|, :call "c1-\d"/gu, '')).toMatchInlineSnapshot(`
    "{:index 0, :type :invoke, :process 0, :f :txn, :value [[:w "a" ":x \\"1\\""]]}
    {:index 1, :type :ok, :process 0, :f :txn, :value [[:w "a" ":x \\"1\\""]]}
    {:index 2, :type :invoke, :process 0, :f :txn, :value [[:w "a" "2"]]}
    {:index 3, :type :info, :process 0, :f :txn, :value [[:w "a" "2"]], :error "nodeStopped"}
    {:index 4, :type :info, :process :nemesis, :f :powerOff, :value nil, :fault "cut"}
    {:index 5, :type :info, :process :nemesis, :f :powerOff, :value nil, :fault "cut"}
    {:index 6, :type :invoke, :process 1, :f :txn, :value [[:w "a" "3"]]}
    {:index 7, :type :fail, :process 1, :f :txn, :value [[:w "a" "3"]], :error "nodeDown"}
    {:index 8, :type :info, :process :nemesis, :f :start, :value nil}
    {:index 9, :type :info, :process :nemesis, :f :start, :value nil}
    {:index 10, :type :invoke, :process 1, :f :txn, :value [[:r "a" nil]]}
    {:index 11, :type :ok, :process 1, :f :txn, :value [[:r "a" ":x \\"1\\""]]}
    "
  `);

  for (const [flags, words] of [
    [['--model', 'queue'], '--with dequeue=NAME'],
    [['--model', 'rw-register', '--with', 'empty=0'], 'has no meaning'],
    [['--with', 'reed=get'], 'expected NAME=VALUE'],
    [['--model', 'cas-register', '--key', 'b'], 'no call has the key b'],
    [['--format', 'jsonl', '--key', 'a'], 'need --format jepsen'],
  ] as const) {
    const refused = await exportHistory(folder, ...flags, '--out', out);
    expect([refused.exitCode, refused.words.join()]).toEqual([2, expect.stringContaining(words)]);
  }
});

type Answered = readonly [name: string, input: ValueMap, result?: Value];

/** The model with the completion of each call, and the notes. */
function translate(calls: readonly Answered[], flags: JepsenFlags = {}, words: object = {}): string {
  const observations = calls.flatMap(([name, input, result = null], call) => [
    observed(call, 'db-00', 'world-operation-called', { call, name, input }),
    observed(call, 'db-00', 'world-operation-ended', { call, name, result, outcome: 'answered' }),
  ]);
  const scenario = {
    name: '',
    about: '',
    nodes: {},
    roles: [],
    sections: {},
    faults: [],
    expect: [],
    wrap: [],
    ...words,
  };
  const { plan, notes } = chooseModel(scenario, () => observations, flags);

  const translation = new Translation(plan);
  const lines = calls.flatMap(([name, input, result = null]) => {
    const invocation = translation.invoke(name, input);
    if (invocation === undefined) return [];
    const { type, value = invocation.value } = invocation.complete(result);
    return `${type} ${invocation.f} ${toEdn(value)}`;
  });
  return [plan.model, ...lines, ...notes.slice(1)].join('; ');
}

test.each([
  ['{"ops":[["r","a",null],["w","b",2]]}', '[["r","a",1],["w","b",2]]'],
  ['{"ops":[{"op":"get","key":"a"},{"op":"put","key":"b","value":2}]}', '{"ok":true,"results":[1,null]}'],
  ['{"reads":["a"],"writes":{"b":2}}', '{"a":1}'],
  ['{"reads":["a"],"writes":[{"key":"b","value":2}]}', '[{"key":"a","value":1}]'],
  [JSON.stringify({ body: '[["r","a"],["w","b",2]]' }), '"[1]"'],
])('the transaction %s with the result %s', (input, result) => {
  const calls: Answered[] = [
    ['put', { key: 'a', value: 1 }],
    ['run', JSON.parse(input), JSON.parse(result)],
  ];
  expect(translate(calls)).toBe('rw-register; ok txn [[:w "a" 1]]; ok txn [[:r "a" 1] [:w "b" 2]]');
});

test('appends are for list-append, and an aborted transaction fails', () => {
  expect(
    translate([
      ['append', { key: 1, value: '5' }],
      ['get', { key: 1 }, [5]],
      ['txn', { appends: [[1, '6']] }, { committed: false }],
    ]),
  ).toBe('list-append; ok txn [[:append 1 "5"]]; ok txn [[:r 1 ["5"]]]; fail txn [[:append 1 "6"]]');
});

test('a store with deletions is for Knossos, because Elle needs unique writes', () => {
  const calls: Answered[] = [
    ['cas', { key: 'a', from: null, to: 1 }, true],
    ['cas', { key: 'a', from: 2, to: 3 }, false],
    ['delete', { key: 'b' }],
    ['get', { key: 'a' }, '1'],
  ];
  expect(translate(calls)).toBe(
    'cas-register; ok cas ["a" [nil 1]]; fail cas ["a" [2 3]]; ok write ["b" nil]; ok read ["a" 1]',
  );
  expect(translate([...calls, ['cas', { key: 'a', from: 1, to: 4 }, 'done']])).toContain('info cas ["a" [1 4]]');
  expect(translate(calls, { key: 'b' })).toBe('cas-register; ok write nil');
  expect(translate(calls, { model: 'rw-register' })).toMatch(
    /ok txn \[\[:r "a" nil\] \[:w "a" 1\]\].*warning: a key is deleted/u,
  );
});

test('sets, counters and queues get the functions of their checkers', () => {
  expect(
    translate([
      ['add', { value: 1 }],
      ['read', {}, { items: [1] }],
    ]),
  ).toBe('set; ok add 1; ok read [1]');
  expect(
    translate([
      ['inc', {}],
      ['read', {}, '1'],
    ]),
  ).toBe('counter; ok add 1; ok read 1');
  expect(
    translate([
      ['push', { job: 'x' }],
      ['pop', {}, 'x'],
      ['pop', {}],
    ]),
  ).toBe('queue; ok enqueue "x"; ok dequeue "x"; fail dequeue nil');
});

test('other names are mapped by the scenario or by flags, or else stay', () => {
  const calls: Answered[] = [
    ['like', { by: 2 }],
    ['likes', {}, 2],
  ];
  const line = { kind: 'always', phrase: 'counter', with: { add: 'like', subtract: 'unlike', read: 'likes' } };
  expect(translate(calls)).toBe('calls; ok like nil; ok likes 2');
  expect(translate(calls, {}, { expect: [line] })).toBe('counter; ok add 2; ok read 2');
  expect(translate(calls, { with: ['add=like', 'read=likes'] })).toBe('counter; ok add 2; ok read 2');
  expect(translate(calls, {}, { linearizable: { write: 'like', read: 'likes' } })).toMatch(/^rw-register/u);
  expect(() => translate([])).toThrow('it has no calls');
});
