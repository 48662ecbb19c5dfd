/** Each property of Simplex accepts a sound history, and fires on one with a planted fault. */
import { describe, expect, it } from 'vitest';
import { Evaluation } from '../../../../src/judge/evaluate.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { simplexInvariants, simplexPhrases } from '../../../../src/protocols/chain/simplex/invariants.ts';
import { observed } from '../../../support/simulations/observations.ts';

type Event = readonly [node: string, kind: string, data?: ValueMap];

const [a, b, c, d] = ['validator-00', 'validator-01', 'validator-02', 'validator-03'] as const;
const all = [a, b, c, d];
const ballot = (
  vote: string,
  view: number,
  digest = vote === 'nullify' ? '' : `b${view}`,
  parent = vote === 'nullify' ? 0 : view - 1,
) => ({ vote, epoch: 0, view, parent, digest });
const cast = (nodes: readonly string[], data: ValueMap): Event[] => nodes.map((node) => [node, 'vote-cast', data]);
const accepted = (node: string, data: ValueMap, signers = 0b0111): Event => [
  node,
  'certificate-accepted',
  { ...data, signers: Uint8Array.of(signers) },
];
const final = (node: string, height: number, view = height, digest = `b${view}`, parent = `b${view - 1}`): Event => [
  node,
  'block-finalized',
  { height, epoch: 0, view, digest, parent },
];
const entered = (node: string, powers = [1, 1, 1, 1], epoch = 0): Event => [
  node,
  'epoch-entered',
  { epoch, members: all.map((member, index) => ({ node: member, power: powers[index]! })) },
];
const inView = (view: number): Event => [a, 'view-entered', { epoch: 0, view }];
const started = all.flatMap((node): Event[] => [[node, 'chain-restored', { height: 0, digest: 'b0' }], entered(node)]);
const hit = (fault: string, what = 'cut'): Event => [a, 'world-fault-hit', { fault, what }];
const liar = (node: string): Event => [node, 'world-adversary-started'];

const decided = (view: number, height = view, nodes = all): Event[] => [
  inView(view),
  ...cast(nodes, ballot('notarize', view)),
  accepted(a, ballot('notarize', view)),
  ...cast(nodes, ballot('finalize', view)),
  accepted(b, ballot('finalize', view)),
  ...nodes.map((node) => final(node, height, view)),
];

/** One event a millisecond; the run ends `restUs` after the last. */
function judged(names: readonly string[], history: readonly Event[], restUs = 0) {
  const properties = [...simplexInvariants, ...simplexPhrases].filter(({ name }) => names.includes(name));
  expect(properties).toHaveLength(names.length);
  const expectations = properties.map((property) => ({ property, breaks: false }));
  const evaluation = new Evaluation({ invariants: [], expectations, faults: [] });
  for (const [index, [node, kind, data]] of history.entries()) evaluation.observe(observed(index, node, kind, data));
  const end = {
    sequence: history.length,
    at: history.length * 1_000 + restUs,
    complete: true,
    because: 'its time was over',
  };
  return { ...evaluation.finish(end), saved: evaluation.save() };
}

const problemOf = (name: string, history: readonly Event[], restUs = 0) =>
  judged([name], history, restUs).findings[0]?.message;
const invariants = simplexInvariants.map(({ name }) => name);

describe('the safety properties', () => {
  const sound = [
    ...started,
    ...decided(1),
    ...decided(2),
    liar(d),
    [a, 'double-vote-found', { accused: d, epoch: 0, view: 2 }] as const,
  ];

  it('all apply to a sound history, and hold', () => expect(judged(invariants, sound).findings).toEqual([]));

  it('hold when effects are seen before their causes', () => {
    expect(
      judged(invariants, [...started, ...[...decided(1), ...decided(2)].toReversed(), ...sound.slice(-2)]).findings,
    ).toEqual([]);
  });

  it.each<readonly [string, readonly Event[], string]>([
    ['one final block at each height', [final(a, 1), final(b, 1, 1, 'x')], 'different final blocks at height 1'],
    [
      'one final block at each height',
      [final(a, 1), [b, 'state-synced', { height: 1, digest: 'x' }]],
      'different final blocks',
    ],
    ['each final block extends the one before it', [final(a, 1), final(b, 2, 2, 'b2', 'x')], 'block 2 is no child'],
    ['each final block extends the one before it', [final(b, 2, 2, 'b2', 'x'), final(a, 1)], 'block 2 is no child'],
    [
      'a finalized view is never nullified',
      [accepted(a, ballot('nullify', 1)), accepted(b, ballot('finalize', 1))],
      'both finalized',
    ],
    [
      'a finalized view is never nullified',
      [accepted(a, ballot('finalize', 1)), accepted(b, ballot('nullify', 1))],
      'both finalized',
    ],
    [
      'a finalized view certifies no other block',
      [accepted(a, ballot('finalize', 1)), accepted(b, ballot('notarize', 1, 'x'))],
      'another',
    ],
    [
      'a finalized view certifies no other block',
      [accepted(a, ballot('finalize', 1)), accepted(b, ballot('finalize', 1, 'x'))],
      'another',
    ],
    [
      'a view notarizes one block at most',
      [accepted(a, ballot('notarize', 2)), accepted(b, ballot('notarize', 2, 'x'))],
      'two notarized',
    ],
    [
      'a view notarizes one block at most',
      [accepted(a, ballot('notarize', 2)), accepted(b, ballot('notarize', 2, 'b2', 0))],
      'two',
    ],
    [
      'a finalized block was notarized',
      [accepted(a, ballot('notarize', 1, 'x')), accepted(b, ballot('finalize', 1))],
      'no honest',
    ],
    [
      'no validator holds a nullification and a finalization of one view',
      [accepted(a, ballot('nullify', 1)), accepted(a, ballot('finalize', 1))],
      'and also to finalize',
    ],
    [
      'certificates are valid',
      [...cast(all, ballot('nullify', 1)), accepted(a, ballot('nullify', 1), 0b0011)],
      'the power 2 of 4',
    ],
    ['certificates are valid', [accepted(a, ballot('nullify', 1), 0b10011)], 'signer 4 of 4'],
    [
      'certificates are valid',
      [entered(a, [1, 1, 2, 2], 1), accepted(a, { ...ballot('nullify', 1), epoch: 1 })],
      'the power 4 of 6',
    ],
    [
      'certificates are valid',
      [...cast([a, b], ballot('notarize', 1)), accepted(a, ballot('notarize', 1))],
      `names ${c}, which never`,
    ],
    [
      'no notarized block passes over a finalized view',
      [accepted(a, ballot('notarize', 3, 'x', 1)), accepted(b, ballot('finalize', 2))],
      'passes over the finalized view 2',
    ],
    ['one validator set in each epoch', [entered(a, [1, 1, 1, 2])], 'two validator sets'],
    [
      'an honest validator never casts conflicting votes',
      [...cast([a], ballot('notarize', 1)), ...cast([a], ballot('notarize', 1, 'x'))],
      'and also to notarize x',
    ],
    [
      'an honest validator never casts conflicting votes',
      [...cast([a], ballot('finalize', 1)), [a, 'world-killed'], ...cast([a], ballot('nullify', 1))],
      'and also to nullify view 1',
    ],
    [
      'no honest validator is accused',
      [liar(d), [a, 'double-vote-found', { accused: c, epoch: 0, view: 1 }]],
      `accuses ${c}`,
    ],
  ])('"%s" fires on a planted history (%#)', (name, history, words) => {
    expect(judged([name], [...started, ...history]).findings).toMatchObject([
      { class: 'fail', message: expect.stringContaining(words) },
    ]);
  });

  it('allow a liar, and the last votes of a killed node, to be missing', () => {
    const history = [...started, ...cast([a, b], ballot('notarize', 1)), accepted(a, ballot('notarize', 1))];
    expect(problemOf('certificates are valid', [liar(c), ...history])).toBeUndefined();
    expect(problemOf('certificates are valid', [...history, [c, 'world-killed']])).toBeUndefined();
  });

  it('forget old views', () => {
    const sizeAfter = (views: number): number => {
      const history = [
        ...started,
        ...Array.from({ length: views }, (_, index) => decided(10_000 + index, 1 + index, [a, b, c])).flat(),
      ];
      return JSON.stringify(judged(invariants.slice(1), history).saved).length;
    };
    expect(sizeAfter(2_200) / sizeAfter(1_100)).toBeLessThan(1.05);
  });
});

describe('liveness', () => {
  const recovers = 'every validator finalizes a block within f + 2 views of the last fault';
  const healed = [...started, ...decided(1), inView(2), hit('split')];
  const quiet = Array.from({ length: 10_000 }, (): Event => [a, 'nothing']);

  it('allows two views, and one more for each validator that is down or lies', () => {
    expect(problemOf(recovers, [...healed, ...decided(4, 2)])).toBeUndefined();
    expect(problemOf(recovers, [...healed, ...decided(5, 2)])).toBe(
      'view 5 of epoch 0 was the first finalized one in 3 views, not in 2',
    );
    const died: Event[] = [...healed, [d, 'world-killed'], ...quiet];
    expect(problemOf(recovers, [...died, ...decided(5, 2, [a, b, c])])).toBeUndefined();
    expect(problemOf(recovers, [...died, ...decided(6, 2, [a, b, c])])).toContain('4 views, not in 3');
  });

  it('counts no views for 10 s after a fault whose end it cannot see', () => {
    expect(
      problemOf(recovers, [...healed, hit('nap', 'pause'), inView(8), ...quiet, ...decided(10, 2)]),
    ).toBeUndefined();
    expect(problemOf(recovers, [...healed, hit('nap', 'pause'), ...quiet, inView(8), ...decided(10, 2)])).toContain(
      '8 views',
    );
  });

  it('counts from the last fault, which is no act of an adversary', () => {
    expect(problemOf(recovers, [...healed, ...decided(9, 2), hit('split'), ...decided(10, 3)])).toBeUndefined();
    expect(problemOf(recovers, [...healed, ...decided(9, 2), hit('wrap.validator'), ...decided(10, 3)])).toContain(
      '7 views',
    );
  });

  it('fails when the chain stops, or leaves a validator behind', () => {
    expect(problemOf(recovers, [...healed, ...decided(2)])).toContain(
      'no view that began after the last fault was finalized',
    );
    expect(problemOf(recovers, [...healed, ...decided(3, 2), inView(9)])).toContain(
      'no view after view 3 of epoch 0 was finalized',
    );
    expect(problemOf(recovers, [...healed, ...decided(3, 2, [a, b, c])])).toContain(`${d} is at height 1`);
  });

  it('asks living validators for the blocks of 3 s ago', () => {
    const name = 'every validator has the blocks that were final 3 s before the end';
    const history = [...started, ...decided(1), ...decided(2, 2, [a, b, c])];
    expect(problemOf(name, history, 3_000_000)).toBe(`${d} is at height 1, below 2`);
    expect(problemOf(name, history, 2_990_000)).toBeUndefined();
    expect(problemOf(name, [...history, [d, 'world-killed']], 3_000_000)).toBeUndefined();
  });
});

describe('a phrase holds only for its history', () => {
  const fork = (length: number): Event[] => [
    ...Array.from({ length }, (_, index) => accepted(a, ballot('notarize', 2 + index))),
    final(a, 2, 9, 'b9', 'b1'),
  ];

  it.each<readonly [string, readonly Event[], readonly Event[]]>([
    ['a view was nullified', [accepted(a, ballot('nullify', 2))], decided(2)],
    ['a notarized block was abandoned', fork(1), [...decided(2), accepted(c, ballot('notarize', 2)), ...decided(3)]],
    ['a fork of five notarized blocks was abandoned', fork(5), fork(4)],
    [
      'a block became final through a descendant',
      [accepted(a, ballot('finalize', 3)), final(a, 2), final(a, 3)],
      decided(2),
    ],
    ['an epoch ended', [entered(a, [1, 1, 1, 1], 1)], decided(2)],
  ])('%s', (name, history, other) => {
    expect(problemOf(name, [...started, ...decided(1), ...history])).toBeUndefined();
    expect(problemOf(name, [...started, ...decided(1), ...other])).toBe('this never happened');
  });
});
