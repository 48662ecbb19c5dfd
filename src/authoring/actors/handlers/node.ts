/**
 * What a handler of `role` can read and do: a step (kernel/step) that checks each call, and guards the values that pass
 * through it against later changes.
 */
import type { Stamp } from '../../../kernel/contract.ts';
import { choose, uniform } from '../../../kernel/draws.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { copyOf, freezeDeep } from '../../../kernel/values/plain-values.ts';
import { toPlain } from '../../../kernel/values/rich-values.ts';
import type { SignedFrame } from '../../protocols/signed-frames.ts';
import { reject } from '../define.ts';
import { jobStepKey, refuseBesideJobs, type JobStep } from '../jobs.ts';
import { makeSpeaker, type HandlerStep, type RoleFacts } from './context.ts';
import type { RoleNode, RoleTypes } from './node-types.ts';
import { makeAnswerCommand, makeDeclineCommand, outcomeUnknown } from './operations.ts';
import { removeRecord, saveRecords } from './saves.ts';
import { stateField, stateKey, StepState, type WithState } from './state.ts';
import { cancelTimer, startTimer } from './timers.ts';

export { makeSpeaker } from './context.ts';
export type { RoleNode, Speaker } from './node-types.ts';

type Origin = {
  readonly from?: NodeId | undefined;
  readonly session?: string | undefined;
  readonly signed?: SignedFrame | undefined;
};

type Node = RoleNode<RoleTypes> & Origin;

/**
 * V8 takes a function that is assigned straight to a field for a lasting method, and allocates it in the old
 * generation. There it would keep all that its step has made alive until a full collection.
 */
const young = <Closure>(closure: Closure): Closure => closure;

/** The functions are closures, so that a handler can take them out of the node. */
class HandlerNode implements Node, WithState {
  declare readonly self: Node['self'];
  declare readonly incarnation: Node['incarnation'];
  declare readonly isCarrying: Node['isCarrying'];
  declare readonly from: Node['from'];
  declare readonly session: Node['session'];
  declare readonly signed: Node['signed'];
  declare readonly send: Node['send'];
  declare readonly observe: Node['observe'];
  declare readonly known: Node['known'];
  declare readonly options: Node['options'];
  declare readonly set: Node['set'];
  declare readonly after: Node['after'];
  declare readonly every: Node['every'];
  declare readonly cancel: Node['cancel'];
  declare readonly save: Node['save'];
  declare readonly remove: Node['remove'];
  declare readonly compute: Node['compute'];
  declare readonly vault: Node['vault'];
  declare readonly sendSealed: Node['sendSealed'];
  declare readonly answer: Node['answer'];
  declare readonly decline: Node['decline'];
  declare readonly abandon: Node['abandon'];
  declare readonly reject: Node['reject'];
  declare readonly pick: Node['pick'];
  declare readonly random: Node['random'];
  declare readonly now: Node['now'];
  declare readonly mono: Node['mono'];
  declare readonly finish: Node['finish'];
  declare readonly state: Node['state'];
  declare readonly [stateKey]: StepState;

  constructor(role: RoleFacts, step: HandlerStep, event: Origin, state: StepState) {
    const context = step.state;
    const { send, observe } = makeSpeaker(step.commands, role.checked);
    let draws = 0;
    this.self = context.self;
    this.incarnation = context.incarnation;
    this.isCarrying = context.isCarrying === true;
    this.from = event.from;
    this.session = event.session;
    this.signed = event.signed;
    this.send = send;
    this.observe = observe;
    // A context that was read from a checkpoint is not frozen yet.
    this.known = freezeDeep(context.known, 'known');
    this.options = role.keep(context.options, 'options');
    this.set = young((changes) => state.set(changes));
    this.after = young((delay, timer, payload?: unknown) => startTimer(role, step, timer, delay, false, payload));
    this.every = young((period, timer, payload?: unknown) => startTimer(role, step, timer, period, true, payload));
    this.cancel = young((timer) => void cancelTimer(role, step, timer));
    this.save = young((what: unknown, value?: unknown) => saveRecords(role, step, what, value));
    this.remove = young((key) => removeRecord(role, step, key));
    this.compute = young((task, key, input) => {
      refuseBesideJobs(role.jobs, context, 'compute');
      step.compute(task, key, copyOf(toPlain(input)));
    });
    this.vault = young((ticket, ...calls) => {
      refuseBesideJobs(role.jobs, context, 'vault');
      if (calls.length === 0 || calls.some((call) => typeof call?.act !== 'string')) {
        throw new Error("vault takes a ticket and calls of acts, as in vault('key', makeKey.call({}))");
      }
      step.vault(
        role.keep(toPlain(ticket), 'ticket'),
        ...role.keep(
          calls.map((call) => ({ ...call, input: toPlain(call.input) })),
          'input',
        ),
      );
    });
    this.sendSealed = young((to, session, kind, data?: object) => {
      if (typeof session !== 'string' || typeof kind !== 'string') {
        throw new Error('sendSealed takes a node, a session, a kind and fields');
      }
      step.send(to, role.checked.send(to, kind, data).message, session);
    });
    this.answer = young((call, result) => step.issue(makeAnswerCommand(role, step, call, result)));
    this.decline = young((call, reason) => step.issue(makeDeclineCommand(role, call, reason)));
    this.abandon = young((call) => step.issue(makeDeclineCommand(role, call, outcomeUnknown)));
    this.reject = young((reason, data) => step.issue(reject(reason, data && copyOf(toPlain(data)))));
    this.pick = young((items) => {
      if (!(items?.length > 0)) throw new Error('pick needs a list with at least one item');
      return items[choose(step.dice, `pick ${(draws += 1)}`, items.length)]!;
    });
    this.random = young(() => uniform(step.dice, `random ${(draws += 1)}`));
    this.now = young(() => step.at);
    this.mono = young(() => step.mono);
    this.finish = young(() => {
      if (!role.concludes) throw new Error(`${role.owner} calls finish(): add \`concludes: true\` to it`);
      step.set({ finished: true });
    });
    this[stateKey] = state;
    Object.defineProperty(this, 'state', stateField);
  }

  /** This getter is inherited, so a step does not pay for defining it, and `{ ...node }` opens no draft. */
  get draft(): object {
    return this[stateKey].draft.root.proxy;
  }

  get [jobStepKey](): JobStep {
    return this[stateKey].step;
  }
}

export function makeRoleNode(
  role: RoleFacts,
  step: HandlerStep,
  event: Stamp & Origin,
  state = new StepState(role, step),
): RoleNode<RoleTypes> {
  return new HandlerNode(role, step, event, state);
}
