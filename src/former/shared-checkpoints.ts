/** The functions of shared checkpoints, with the form of a step that earlier programs pass. */
import type { ValueMap } from '../kernel/codec.ts';
import type { NodeId } from '../kernel/ids.ts';
import * as fetching from '../protocols/swarm/shared-checkpoints/fetching.ts';
import * as holding from '../protocols/swarm/shared-checkpoints/holding.ts';
import type { CheckpointMessage } from '../protocols/swarm/shared-checkpoints/messages.ts';
import {
  CheckpointStep,
  type CheckpointResult as Turn,
  type Checkpoints,
} from '../protocols/swarm/shared-checkpoints/state.ts';

function withTurn<Rest extends unknown[], Result>(take: (step: CheckpointStep, ...rest: Rest) => Result) {
  return (turn: Turn, ...rest: Rest): Result => {
    const step = new CheckpointStep(turn.state, {}, turn.commands);
    const result = take(step, ...rest);
    turn.state = step.state;
    if (step.fetched !== null) turn.fetched = step.fetched;
    return result;
  };
}

export const change = withTurn((step, fields: Partial<Checkpoints>) => step.set(fields));
export const note = withTurn((step, kind: string, data: ValueMap) => step.observe(kind, data));
export const refuse = withTurn((step, reason: string, words: string) => step.reject(reason, { words }));
export const say = withTurn((step, to: readonly NodeId[], message: CheckpointMessage) => step.sendToAll(to, message));

export const beginFetch = withTurn(fetching.beginFetch);
export const finishJoin = withTurn(fetching.finishJoin);
export const hearOffers = withTurn(fetching.hearOffers);
export const hearShare = withTurn(fetching.hearShare);
export const tickFetch = withTurn(fetching.tickFetch);

export const finishCut = withTurn(holding.finishCut);
export const finishSave = withTurn(holding.finishSave);
export const giveShare = withTurn(holding.giveShare);
export const hearSaved = withTurn(holding.hearSaved);
export const keepState = withTurn(holding.keepState);
export const lend = withTurn(holding.lendShares);
export const restore = withTurn(holding.restoreShares);
export const tickHolder = withTurn(holding.tickHolder);
