/** The functions of gossip averaging as earlier programs call them: they return the next state and the commands. */
import type { IssuedCommand } from '../authoring/actors/define.ts';
import type { RecordCommand, RejectCommand, SendCommand } from '../kernel/contract.ts';
import { Step } from '../kernel/step.ts';
import * as learner from '../protocols/swarm/gossip-averaging/learner.ts';
import * as links from '../protocols/swarm/gossip-averaging/links.ts';
import type { GossipOptions } from '../protocols/swarm/gossip-averaging/options.ts';
import type { ModelGossiped } from '../protocols/swarm/gossip-averaging/protocol.ts';

export interface LearnerStep {
  readonly learner: learner.Learner;
  readonly commands: readonly IssuedCommand[];
}

export interface LinkStep {
  readonly link: links.Link;
  readonly commands: readonly (SendCommand | RecordCommand | RejectCommand)[];
}

export function hearModel(options: GossipOptions, round: number, before: links.Link, message: ModelGossiped): LinkStep {
  const commands: LinkStep['commands'][number][] = [];
  return { link: links.hearModel(new Step({ options, round }, {}, commands), before, message), commands };
}

export function refused(link: links.Link, reason: string, words: string): LinkStep {
  const commands: LinkStep['commands'][number][] = [];
  return { link: links.refuseModel(new Step({}, {}, commands), link, reason, words), commands };
}

function asPure<Rest extends unknown[]>(take: (step: learner.GossipStep, ...rest: Rest) => void) {
  return (before: learner.Learner, ...rest: Rest): LearnerStep => {
    const commands: IssuedCommand[] = [];
    const step: learner.GossipStep = new Step({ ...before }, { at: 0 }, commands);
    take(step, ...rest);
    return { learner: step.state, commands };
  };
}

export const computed = asPure(learner.takeTaskResult);
export const deviceFails = asPure(learner.takeDeviceFailure);
export const endWait = asPure(learner.endWait);
export const hear = asPure(learner.hearNeighbour);
export const restore = asPure(learner.restoreLearner);
export const taskRefused = asPure(learner.takeTaskRefusal);
export const mixIfComplete = asPure(learner.mixIfComplete);
export const sum = asPure(learner.computePublicModel);
