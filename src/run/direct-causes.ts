/**
 * The direct cause of each step of a run: the step that sent the message, armed the timer, asked for the save or task,
 * or ended the previous incarnation.
 *
 * The world knows the sender of a message and the step that armed a timer; the step that asked for a save or a task is
 * remembered here until the answer comes.
 */
import type { HostedCommand } from '../host/stepper/stepper.ts';
import type { Input } from '../kernel/contract.ts';
import type { NodeId } from '../kernel/ids.ts';

/** How a step was caused. `none`: an initial start, or a notification from the world itself, such as a broken link. */
export type CauseKind = 'none' | 'message' | 'timer' | 'save' | 'task' | 'life';

export class DirectCauses {
  readonly #latest = new Map<NodeId, number>();
  /** Pending requests: the requesting step, by node and request. */
  readonly #asked = new Map<string, number>();
  /** The steps whose vault commands are not answered yet, oldest first. Such an answer counts as that of a task. */
  readonly #askedVault = new Map<NodeId, number[]>();

  /** A node asked its host for something; the answer to a save or a task is caused by the step that asked last. */
  command(step: number, node: NodeId, command: HostedCommand): void {
    if (command.type === 'save') this.#asked.set(`${node} save ${command.key} ${command.ticket}`, step);
    else if (command.type === 'compute') this.#asked.set(`${node} task ${command.task} ${command.key}`, step);
    else if (command.type === 'vault') this.#askedVault.set(node, [...(this.#askedVault.get(node) ?? []), step]);
  }

  /**
   * Registers the next step and returns the kind and step of its cause; `cause` is the cause as far as the world knows
   * it.
   */
  input(step: number, node: NodeId, { event }: Input, cause: number | null): readonly [CauseKind, number | undefined] {
    const [kind, by] = this.#causeOf(node, event, cause);
    this.#latest.set(node, step);
    return [by === undefined ? 'none' : kind, by];
  }

  #causeOf(node: NodeId, event: Input['event'], cause: number | null): readonly [CauseKind, number | undefined] {
    switch (event.type) {
      case 'start':
        this.#askedVault.delete(node);
        return ['life', this.#latest.get(node)];
      case 'vaultDone':
      case 'vaultRefused':
        return ['task', this.#askedVault.get(node)?.shift()];
      // Journals of live nodes record the requesting step; the simulator does not.
      case 'saved':
      case 'saveFailed':
        return [
          'save',
          this.#answered(`${node} save ${String(event['key'])} ${String(event['ticket'])}`) ?? cause ?? undefined,
        ];
      case 'computed':
      case 'computeFailed':
        return [
          'task',
          this.#answered(`${node} task ${String(event['task'])} ${String(event['key'])}`) ?? cause ?? undefined,
        ];
      default:
        return cause === null ? ['none', undefined] : ['message' in event ? 'message' : 'timer', cause];
    }
  }

  #answered(what: string): number | undefined {
    const step = this.#asked.get(what);
    this.#asked.delete(what);
    return step;
  }
}
