/** Turns the words of a step into an action, with the secrets of a scenario, and signs it. */
import { defineAct, type ActContext } from '../../../crypto/acts.ts';
import { present } from '../../../kernel/assert.ts';
import { compareText } from '../../../kernel/ids.ts';
import { publicKeyOf, secretOf, trustIn } from '../acts.ts';
import { digestOf } from '../ledger/blocks.ts';
import { councilBytes, possessionBytes, type Action, type CouncilOrder } from '../ledger/transactions.ts';
import type { Digest } from '../simplex/votes.ts';
import type { ScriptAction } from './script-words.ts';
import { placeOrder, type Ordered, type Purse } from './wallet-acts.ts';

/** `ids` has the transaction of each label that the words use. */
type Input = Ordered & {
  readonly words: ScriptAction;
  readonly ids: { readonly [label: string]: Digest };
  readonly councilNonce: number;
};

const accountOf = (vault: ActContext, name: string): string => publicKeyOf(vault, 'ed25519', name, 'account');
const digestOfWord = (word: string): Digest => digestOf('script', word);

function motionOf({ title, changes }: NonNullable<ScriptAction['propose']>) {
  return {
    title,
    changes: Object.keys(changes)
      .sort(compareText)
      .map((parameter) => ({ parameter, value: changes[parameter]! })),
  };
}

function councilAction(
  vault: ActContext,
  { ids, councilNonce }: Input,
  words: NonNullable<ScriptAction['council']>,
): Action {
  const { signers, nonce = councilNonce, cancel, schedule, replace, pause, resume } = words;
  let order: CouncilOrder;
  if (cancel !== undefined) order = { type: 'cancel', proposal: ids[cancel]! };
  else if (schedule !== undefined) order = { type: 'schedule', ...motionOf(schedule) };
  else if (pause === true) order = { type: 'pause' };
  else if (resume === true) order = { type: 'resume' };
  else {
    order = {
      type: 'set-members',
      members: replace!.members.map((name) => accountOf(vault, name)),
      threshold: replace!.threshold,
    };
  }
  const bytes = councilBytes(trustIn(vault, {}).chain, nonce, order);
  const approvals = signers.map((name) => ({
    signer: accountOf(vault, name),
    signature: vault.primitives.sign(secretOf(vault, name, 'account'), bytes),
  }));
  return { type: 'council', nonce, order, approvals };
}

function registration(vault: ActContext, name: string, node: string): Action {
  const { chain, signatures, scheme } = trustIn(vault, {});
  const key = publicKeyOf(vault, signatures, node, 'vote');
  const possession = scheme.sign(secretOf(vault, node, 'vote'), possessionBytes(chain, accountOf(vault, name), key));
  return { type: 'register', node, key, possession };
}

function actionOf(vault: ActContext, input: Input): Action {
  const {
    ids,
    words: { transfer, stake, unstake, register, unjail, propose, vote, council, postJob, contribute, closeRound },
  } = input;
  if (transfer !== undefined) return { type: 'transfer', to: accountOf(vault, transfer.to), amount: transfer.amount };
  if (stake !== undefined) return { type: 'stake', amount: stake };
  if (unstake !== undefined) return { type: 'unstake', amount: unstake };
  if (register !== undefined) return registration(vault, input.name, register);
  if (unjail !== undefined) return { type: 'unjail' };
  if (propose !== undefined) return { type: 'propose', ...motionOf(propose) };
  if (vote !== undefined) return { type: 'vote', proposal: ids[vote.proposal]!, choice: vote.choice };
  if (council !== undefined) return councilAction(vault, input, council);
  if (postJob !== undefined) return { type: 'post-job', ...postJob, model: digestOfWord(postJob.model) };
  if (contribute !== undefined) {
    const { job, base, update } = contribute;
    return {
      type: 'contribute',
      ...contribute,
      job: ids[job]!,
      base: digestOfWord(base),
      update: digestOfWord(update),
    };
  }
  const { job, round, model, accepted } = present(closeRound, 'the action of a step');
  return {
    type: 'close-round',
    job: ids[job]!,
    round,
    model: digestOfWord(model),
    accepted: accepted.map((one) => accountOf(vault, one)),
  };
}

export const signStep = defineAct('light-client/sign-step', (input: Input, vault): Purse =>
  placeOrder(vault, input, actionOf(vault, input)),
);
