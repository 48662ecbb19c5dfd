/** What must hold of the certificates that can be made, and what must be possible. */
import type { ModelProperty } from '../../../../checker/model.ts';
import type { Ballot, VoteKind } from '../../../../protocols/chain/simplex/votes.ts';
import { ballotsIn, ballotWords } from './ballots.ts';

type Certificates = Readonly<Record<VoteKind, readonly Ballot[]>>;
type Claim = readonly [name: string, kind: 'always' | 'sometimes', holds: (certificates: Certificates) => boolean];

const isSameBlock = (a: Ballot, b: Ballot): boolean =>
  a.view === b.view && a.parent === b.parent && a.digest === b.digest;
const hasView = (some: readonly Ballot[], view: number): boolean => some.some((one) => one.view === view);
const agree = (some: readonly Ballot[], others: readonly Ballot[]): boolean =>
  some.every((a) => others.every((b) => a.view !== b.view || isSameBlock(a, b)));

function descends(block: Ballot, ancestor: Ballot, notarized: readonly Ballot[]): boolean {
  if (block.view <= ancestor.view) return isSameBlock(block, ancestor);
  const parents = notarized.filter(({ view }) => view === block.parent);
  return parents.length > 0 && parents.every((parent) => descends(parent, ancestor, notarized));
}

const extendAll = (blocks: readonly Ballot[], { finalize, notarize }: Certificates): boolean =>
  finalize.every((final) => blocks.every((block) => block.view < final.view || descends(block, final, notarize)));

const safety: readonly Claim[] = [
  ['final blocks lie on one chain', 'always', (all) => extendAll(all.finalize, all)],
  [
    'a finalized view is never nullified',
    'always',
    ({ finalize, nullify }) => finalize.every(({ view }) => !hasView(nullify, view)),
  ],
  ['a view notarizes one block at most', 'always', ({ notarize }) => agree(notarize, notarize)],
  [
    'a finalized view certifies no other block',
    'always',
    ({ finalize, notarize }) => agree(finalize, [...finalize, ...notarize]),
  ],
  [
    'a finalized block was notarized',
    'always',
    ({ finalize, notarize }) => finalize.every((a) => notarize.some((b) => isSameBlock(a, b))),
  ],
  ['no notarized block passes over a finalized view', 'always', (all) => extendAll(all.notarize, all)],
];

const witnesses = (views: number): readonly Claim[] => [
  ['every view is finalized', 'sometimes', ({ finalize }) => finalize.length === views],
  [
    'a view is both notarized and nullified',
    'sometimes',
    ({ notarize, nullify }) => notarize.some(({ view }) => hasView(nullify, view)),
  ],
  [
    'a notarized block is abandoned',
    'sometimes',
    ({ finalize, notarize }) =>
      finalize.some((final) => notarize.some(({ view }) => final.parent < view && view < final.view)),
  ],
  [
    'a block of a nullified view becomes final through a descendant',
    'sometimes',
    ({ finalize, nullify }) => finalize.some(({ parent }) => hasView(nullify, parent)),
  ],
];

/** Few sets of certificates occur, so each is judged once. */
export function propertiesOf<State>(views: number, certifiedIn: (state: State) => number): ModelProperty<State>[] {
  return [...safety, ...witnesses(views)].map(([name, kind, holds]) => {
    const verdicts = new Map<number, boolean>();
    return {
      name,
      kind,
      holds(state) {
        const set = certifiedIn(state);
        let verdict = verdicts.get(set);
        if (verdict === undefined) {
          const { notarize = [], nullify = [], finalize = [] } = Object.groupBy(ballotsIn(set), ({ vote }) => vote);
          verdicts.set(set, (verdict = holds({ notarize, nullify, finalize })));
        }
        return verdict;
      },
      because: (state) => `quorums voted to ${ballotsIn(certifiedIn(state)).map(ballotWords).join('; ')}`,
    };
  });
}
