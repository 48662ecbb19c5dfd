/** The judge of histories, against an oracle that tries every order. */
import { sequentialModel } from 'orrery';
import { expect, test } from 'vitest';
import { failureShape } from '../../../src/judge/failure-shape.ts';
import { decode, encode } from '../../../src/kernel/codec.ts';
import { timelineLines } from '../../../src/kernel/verdicts/call-timeline.ts';
import { randomFraction } from '../../support/random.ts';
import { drawnHistory, evaluationOf, findingOf, hasOrder, inTurn, store, tell, type Moment } from './histories.ts';

const [plain, all] = [
  ['put', 'get'],
  ['put', 'put', 'get', 'get', 'cas', 'delete'],
];

const whole = sequentialModel(store, {
  state: new Map<string, string | null>(),
  apply: {
    put: ({ key, value }, data) => void data.set(key, value),
    get: ({ key }, data) => data.get(key),
    delete: ({ key }, data) => void data.delete(key),
    cas({ key, from, to }, data) {
      if ((data.get(key) ?? null) !== from) return false;
      data.set(key, to);
      return true;
    },
  },
});
const byKey = { ...whole, partition: ({ key }: { key: string }) => key, overwrites: ['put', 'delete'] };

const put = (value: string) => ['put', { key: 'a', value }, null] as const;
const get = (value: string | null) => ['get', { key: 'a' }, value] as const;

test.each([
  ['the built-in model', 'key-value', 800],
  ["a user's model", whole, 200],
  ["a user's model with a partition", byKey, 200],
] as const)('%s fails at the first moment at which no order is left', (_, model, histories) => {
  let failures = 0;
  for (let index = 0; index < histories; index += 1) {
    const sizes = {
      calls: 8,
      clients: 1 + (index % 5),
      keys: index % 7 === 0 ? 2 : 1,
      ...(index % 3 > 0 && { values: 3 }),
    };
    const moments = drawnHistory(
      { ...sizes, names: index % 2 === 0 ? plain : all, lost: 0.25, wrong: 0.15 },
      randomFraction,
    );
    const first = hasOrder(moments) ? -1 : moments.findIndex((__, last) => !hasOrder(moments.slice(0, last + 1)));
    const finding = findingOf(moments, evaluationOf({ model }));
    const found =
      finding === undefined || finding.class === 'vacuous' ? 'pass' : `${finding.class} at ${finding.event}`;
    expect(found, JSON.stringify(moments)).toBe(first < 0 ? 'pass' : `fail at ${first}`);
    if (first >= 0) failures += 1;
  }
  expect(failures / histories).toBeGreaterThan(0.1);
  expect(failures / histories).toBeLessThan(0.7);
});

test.each(['key-value', byKey] as const)(
  'a stale read after hundreds of open writes is shown by three calls',
  (model) => {
    const sound = drawnHistory(
      { calls: 1_500, clients: 5, keys: 1, names: plain, lost: 0.5, wrong: 0 },
      randomFraction,
    );
    const open = sound.filter((moment) => 'outcome' in moment && moment.outcome === 'unknown' && moment.name === 'put');
    expect(open.length).toBeGreaterThan(200);
    const key = 'k0';
    const moments = [
      ...sound,
      ...inTurn(['put', { key, value: 'old' }, null], ['put', { key, value: 'new' }, null], ['get', { key }, 'old']),
    ];
    const finding = findingOf(moments, evaluationOf({ model }))!;
    expect([finding.class, finding.event]).toEqual(['fail', moments.length - 1]);
    expect(finding.timeline!.calls.map(({ client }) => client)).toEqual(['c1', 'c2', 'c3']);
  },
);

test('the timeline leaves out the calls that do not matter', () => {
  const finding = findingOf(inTurn(put('w'), put('x'), get('x'), put('y'), get('y'), get('x'), get('w')))!;
  expect([finding.message, ...timelineLines(finding.timeline)]).toEqual([
    'get("a") returned "x", which no order of the calls explains; it could have returned "y"',
    'calls that matter (in order, not to scale):',
    '  0.002000–0.003000 s  c2 at store-00  ├───┤                  put("a", "x")',
    '  0.006000–0.007000 s  c4 at store-00          ├───┤          put("a", "y")',
    '  0.010000–0.011000 s  c6 at store-00                  ╞═══╡  get("a") → "x" ✗',
  ]);
  expect(failureShape(finding, [])).toEqual(failureShape(findingOf(inTurn(get('z')))!, []));
});

test('an open write takes effect once, and the timeline has the read that saw it', () => {
  const { timeline } = findingOf(inTurn(put('x'), ['put', { key: 'a', value: 'y' }], get('y'), get('x')))!;
  expect(timeline!.calls.map(({ outcome }) => outcome)).toEqual(['answered', 'open', 'answered', 'unexplained']);
});

test('a write that was read fails when it is declined', () => {
  const moments: Moment[] = [
    { call: 'w', client: 'w', name: 'put', input: { key: 'a', value: 'x' } },
    ...inTurn(get('x')),
    { call: 'w', name: 'put', outcome: 'declined' },
  ];
  expect(findingOf(moments)).toMatchObject({
    event: 3,
    message: expect.stringContaining('once put("a", "x") was declined'),
  });
});

test('values of 1 MiB are told apart by their last letter, and a checkpoint holds only their hashes', () => {
  const [x, y] = ['x', 'y'].map((last) => `\u009b\u001b[2J\n${'.'.repeat(1 << 20)}${last}`);
  const moments = inTurn(put(x!), put(y!), get(x!));
  const [before, after] = [evaluationOf(), evaluationOf()];
  tell(before, moments.slice(0, 3));
  const saved = encode(before.save());
  expect(saved.length).toBeLessThan(1_000);
  after.load(decode(saved)!);
  const lines = timelineLines(findingOf(moments.slice(3), after)!.timeline);
  expect(lines).toHaveLength(4);
  for (const line of lines) expect(line).toMatch(/^\P{Cc}{1,100}$/u);
  expect(findingOf(inTurn(put(x!), put(y!), get(y!)))).toBeUndefined();
});

test.each<[string, boolean, string[]]>([
  ['x', false, []],
  ['x', true, []],
  ['y', false, ['fail']],
  ['y', true, []],
])('a run that is cut short after it has read %s, with breaks: %s, gives %j', (value, breaks, classes) => {
  const evaluation = evaluationOf({}, store, breaks);
  tell(evaluation, inTurn(put('x'), get(value)));
  const { findings } = evaluation.finish({ sequence: 4, at: 0, complete: false, because: 'it was interrupted' });
  expect(findings.map((finding) => finding.class)).toEqual(classes);
});

test('a history without an answer is vacuous', () => {
  expect(findingOf(inTurn(['put', { key: 'a', value: 'x' }]))?.class).toBe('vacuous');
});

test.each([false, true])('a history that cannot be judged is no pass, with breaks: %s', (breaks) => {
  const finding = findingOf(
    inTurn(put('x'), ['cas', { key: 'a', from: 'x', to: 'y' }, 'done']),
    evaluationOf({}, store, breaks),
  );
  expect(finding).toMatchObject({ class: 'bounded', message: expect.stringContaining('whether it swapped') });
});
