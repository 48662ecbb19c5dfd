/** The node of `role()`, with the form of a step that earlier programs pass. */
import type * as current from '../authoring/actors/handlers/context.ts';
import type { RoleNode, RoleTypes } from '../authoring/actors/handlers/node-types.ts';
import * as nodes from '../authoring/actors/handlers/node.ts';
import type { PendingSave } from '../authoring/actors/handlers/pending-saves.ts';
import * as timers from '../authoring/actors/handlers/timers.ts';
import { Step, type StepCommand } from '../kernel/step.ts';
import { frozen } from '../kernel/values/plain-values.ts';

export interface HandlerContext extends Omit<current.HandlerContext, 'saving'> {
  /** By ticket. */
  saving: Readonly<Record<string, PendingSave>>;
}

export interface RoleFacts extends Omit<current.RoleFacts, 'keep'> {
  readonly keep?: typeof frozen;
}

export interface Draft {
  readonly context: HandlerContext;
  readonly commands: StepCommand[];
}

type WithTable = Omit<HandlerContext, 'saving'> & { saving: Readonly<Record<`save-${number}`, PendingSave>> };

const currentContext = (context: WithTable): current.HandlerContext => context;
const currentFacts = (role: RoleFacts): current.RoleFacts => ({ keep: frozen, ...role });

export const nodeOf = (
  role: RoleFacts,
  { context, commands }: Draft,
  event: Parameters<typeof nodes.nodeOf>[2],
): RoleNode<RoleTypes> => nodes.nodeOf(currentFacts(role), new Step(currentContext(context), event, commands), event);

export const cancelTimer = (role: RoleFacts, { context, commands }: Draft, timer: string): string =>
  timers.cancelTimer(currentFacts(role), new Step(currentContext(context), {}, commands), timer);
