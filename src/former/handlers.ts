/** The node of `role()`, with the form of a step that earlier programs pass. */
import type * as current from '../authoring/actors/handlers/context.ts';
import type { RoleNode, RoleTypes } from '../authoring/actors/handlers/node-types.ts';
import * as nodes from '../authoring/actors/handlers/node.ts';
import type { AwaitedSave } from '../authoring/actors/handlers/pending-saves.ts';
import * as timers from '../authoring/actors/handlers/timers.ts';
import { Step, type StepCommand } from '../kernel/step.ts';
import { freezeDeep } from '../kernel/values/plain-values.ts';

export interface HandlerContext extends Omit<current.HandlerContext, 'saving'> {
  /** By ticket. */
  saving: Readonly<Record<string, AwaitedSave>>;
}

export interface RoleFacts extends Omit<current.RoleFacts, 'keep'> {
  readonly keep?: typeof freezeDeep;
}

export interface Draft {
  readonly context: HandlerContext;
  readonly commands: StepCommand[];
}

type WithTable = Omit<HandlerContext, 'saving'> & { saving: Readonly<Record<`save-${number}`, AwaitedSave>> };

const currentContext = (context: WithTable): current.HandlerContext => context;
const currentFacts = (role: RoleFacts): current.RoleFacts => ({ keep: freezeDeep, ...role });

export const nodeOf = (
  role: RoleFacts,
  { context, commands }: Draft,
  event: Parameters<typeof nodes.makeRoleNode>[2],
): RoleNode<RoleTypes> =>
  nodes.makeRoleNode(currentFacts(role), new Step(currentContext(context), event, commands), event);

export const cancelTimer = (role: RoleFacts, { context, commands }: Draft, timer: string): string =>
  timers.cancelTimer(currentFacts(role), new Step(currentContext(context), {}, commands), timer);
