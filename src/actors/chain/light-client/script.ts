/**
 * Sends the steps of a scenario's script. Each account takes its steps in order, and its *purse*
 * (protocols/chain/light-client/wallet-acts.ts) counts the steps that it has taken.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import {
  councilKey,
  proposalKey,
  type CouncilEntry,
  type ProposalEntry,
} from '../../../protocols/chain/ledger/entries.ts';
import { lightClientOptionsOf } from '../../../protocols/chain/light-client/options.ts';
import { signStep } from '../../../protocols/chain/light-client/script-act.ts';
import { labelsIn, type ScriptStep } from '../../../protocols/chain/light-client/script-words.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { definePart, type Own } from '../client/part.ts';
import { read } from '../client/reader.ts';
import type { Account, ChainStep } from '../client/step.ts';
import { isIdle, mayOrder, placeOrderWith } from '../client/wallet.ts';

type State = {
  readonly steps: readonly ScriptStep[];
  /** By account, the indices of its steps. */
  readonly turns: { readonly [account: string]: readonly number[] };
  /** What proofs have shown, and at which height. Only that of the newest head counts. */
  readonly proposals: {
    readonly [key: string]: Pick<ProposalEntry, 'status'> & { readonly deadline: number; readonly height: number };
  };
  readonly council: { readonly nonce: number; readonly height: number } | null;
  readonly isFinished: boolean;
};

type Due = { readonly account: Account; readonly next: ScriptStep; readonly ids: Record<string, Digest> };

/** The next step of each account that has nothing pending, if its height and its labels have come. */
function dueSteps(step: ChainStep, { steps, turns }: State): Due[] {
  const { accounts } = step.context;
  return accounts.flatMap((account) => {
    const next = Object.hasOwn(turns, account.name)
      ? steps[turns[account.name]![account.purse.taken] ?? -1]
      : undefined;
    if (next === undefined || step.blockHeight < next.at || !mayOrder(account)) return [];
    const ids: Record<string, Digest> = {};
    for (const [label, wanted] of labelsIn(next)) {
      const id = accounts.find(({ purse }) => Object.hasOwn(purse.ended, label))?.purse.ended[label];
      if (id === undefined || (id === null && wanted !== 'step')) return [];
      if (id !== null) ids[label] = id;
    }
    return [{ account, next, ids }];
  });
}

const needsCouncil = ({ do: { council } }: ScriptStep): boolean => council !== undefined && council.nonce === undefined;

function isReady(step: ChainStep, { proposals, council }: State, { next, ids }: Due): boolean {
  if (needsCouncil(next) && council?.height !== step.blockHeight) return false;
  if (next.when === undefined) return true;
  const { proposal, is, blocksLeft = Infinity } = next.when;
  const shown = proposals[proposalKey(ids[proposal]!)];
  return shown?.height === step.blockHeight && shown.status === is && shown.deadline - step.height <= blocksLeft;
}

function advance(step: ChainStep, own: Own<State>): void {
  const { steps, turns, council, isFinished } = own.state;
  if (isFinished) return;
  for (const due of dueSteps(step, own.state).filter((one) => isReady(step, own.state, one))) {
    const {
      account: { name, purse },
      next,
      ids,
    } = due;
    placeOrderWith(step, name, { number: purse.taken, label: next.label ?? null }, (ordered) =>
      signStep.call({ ...ordered, words: next.do, ids, councilNonce: council?.nonce ?? 0 }),
    );
  }
  const scripted = step.context.accounts.filter(({ name }) => Object.hasOwn(turns, name));
  if (!scripted.every((account) => isIdle(account) && account.purse.taken === turns[account.name]!.length)) return;
  own.set({ isFinished: true });
  step.observe('script-finished', { steps: steps.length });
}

export const script = definePart<State>({
  name: 'script',
  acts: [signStep],
  initial({ self, config }) {
    const steps = lightClientOptionsOf(config).script;
    if (
      steps.length === 0 ||
      (config['known'] as Readonly<Record<string, readonly NodeId[]>>)['light-client']![0] !== self
    ) {
      return null;
    }
    const indicesOf = (name: string): number[] => [...steps.keys()].filter((index) => steps[index]!.account === name);
    const turns = Object.fromEntries(steps.map(({ account }) => [account, indicesOf(account)]));
    return { steps, turns, proposals: {}, council: null, isFinished: false };
  },
  accounts: ({ turns }) => ({ own: Object.keys(turns).sort(), others: [] }),
  start: () => undefined,
  poll(step, { state }) {
    for (const { next, ids } of dueSteps(step, state)) {
      if (needsCouncil(next)) read(step, councilKey);
      if (next.when !== undefined) read(step, proposalKey(ids[next.when.proposal]!));
    }
  },
  proved(step, own, key, value) {
    if (key === councilKey) own.set({ council: { nonce: (value as CouncilEntry).nonce, height: step.blockHeight } });
    if (!key.startsWith(proposalKey('')) || value === null) return;
    const { status, poll } = value as ProposalEntry;
    own.set({
      proposals: { ...own.state.proposals, [key]: { status, deadline: poll?.deadline ?? 0, height: step.blockHeight } },
    });
  },
  ended(step, { state: { steps, turns } }, account, { number }, reason) {
    if (!Object.hasOwn(turns, account)) return;
    const index = turns[account]![number]!;
    const { do: words, refused: expected = null } = steps[index]!;
    step.observe('step-ended', {
      step: index + 1,
      account,
      action: Object.keys(words)[0]!,
      reason,
      expected,
      height: step.blockHeight,
    });
  },
  advance,
});
