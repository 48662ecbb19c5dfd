/** The functions of all-reduce, with the form of a step that earlier programs pass. */
import type { Micros } from '../kernel/time.ts';
import type { AllReduceSettings } from '../protocols/swarm/all-reduce/options.ts';
import * as phases from '../protocols/swarm/all-reduce/phases.ts';
import * as receiving from '../protocols/swarm/all-reduce/receiving.ts';
import * as reducer from '../protocols/swarm/all-reduce/reducer.ts';
import * as ring from '../protocols/swarm/all-reduce/ring.ts';
import * as session from '../protocols/swarm/all-reduce/session.ts';

export type Turn = {
  readonly settings: AllReduceSettings;
  readonly nowUs: Micros;
  readonly extendedUs?: Micros;
  readonly commands: session.AllReduceCommand[];
  readonly session: { -readonly [Key in keyof session.Session]: session.Session[Key] };
  outcome: session.AllReduceOutcome | null;
};

function withTurn<Rest extends unknown[], Result>(take: (step: session.AllReduceStep, ...rest: Rest) => Result) {
  return (turn: Turn, ...rest: Rest): Result => {
    const step = new session.AllReduceStep(turn.session, turn, turn.commands);
    const result = take(step, ...rest);
    if (step.outcome !== null) turn.outcome = step.outcome;
    return result;
  };
}

export const blame = withTurn(session.blame);
export const changePart = withTurn(session.changePart);
export const isFirst = withTurn(session.markFirstTime);
export const isRobust = withTurn(session.isRobust);
export const nodeAt = withTurn(session.nodeAt);
export const noteSilent = withTurn(session.noteSilent);
export const othersOf = withTurn(session.othersOf);
export const ownWeight = withTurn(session.ownWeight);
export const seedFor = withTurn(session.seedFor);
export const startJob = withTurn(session.startJob);
export const tell = withTurn(session.sendToMember);

export const advance = withTurn(phases.advanceSession);
export const finishJob = withTurn(phases.finishJob);
export const open = withTurn(phases.cutVector);
export const refuse = withTurn(phases.refuseGroup);

export const finishInspection = withTurn(receiving.finishInspection);
export const offer = withTurn(receiving.offerPart);
export const receive = withTurn(receiving.receiveInGroup);
export const requestResult = withTurn(receiving.requestResult);

export const advanceCollection = withTurn(reducer.advanceCollection);
export const collectDirectly = withTurn(reducer.collectDirectly);
export const finishReduction = withTurn(reducer.finishReduction);
export const shareWith = withTurn(reducer.shareWith);

export const addOwn = withTurn(ring.addOwn);
export const confirmSuccessor = withTurn(ring.confirmSuccessor);
export const finishAddition = withTurn(ring.finishAddition);
export const passOn = withTurn(ring.passOn);
export const skipSilentSuccessor = withTurn(ring.skipSilentSuccessor);
