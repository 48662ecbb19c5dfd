/**
 * What programs import from former modules of this folder, with the form of a step that those modules had.
 * src/former-paths.txt leads their paths here. New code uses kernel/step.
 */
import { Step, type StepCommand } from '../../kernel/step.ts';
import * as nodes from './node.ts';

export {
  type Frozen,
  type RoleTypes,
  type Speaker,
  type AfterSave,
  type RoleNode,
  type PendingSave,
  type HandlerContext,
  type RoleFacts,
  without,
  speakerInto,
} from './node.ts';

export interface Draft {
  readonly context: nodes.HandlerContext;
  readonly commands: StepCommand[];
}

export const nodeOf = (
  role: nodes.RoleFacts,
  { context, commands }: Draft,
  event: Parameters<typeof nodes.nodeOf>[2],
): nodes.RoleNode<nodes.RoleTypes> => nodes.nodeOf(role, new Step(context, event, commands), event);

export const cancelTimer = (role: nodes.RoleFacts, { context, commands }: Draft, timer: string): string =>
  nodes.cancelTimer(role, new Step(context, {}, commands), timer);
