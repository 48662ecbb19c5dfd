/** The current state of a live node, for its status page. */
import type { WorkView } from '../../../authoring/actors/system.ts';
import type { Message } from '../../../kernel/contract.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import type { JournalEntry } from '../host/journal-entry.ts';
import type { NodeWatcher } from '../host/watcher.ts';

export class NodeView implements NodeWatcher {
  readonly #work: WorkView | undefined;
  #life: number | null = null;
  #steps = 0;
  #lastStepMs: number | null = null;
  readonly #peers = new Set<NodeId>();

  /** `work` receives the node's observations, and the messages that it sends and gets. */
  constructor(work: WorkView | undefined) {
    this.#work = work;
  }

  readonly settled = (): void => {
    this.#steps += 1;
    this.#lastStepMs = Date.now();
  };

  readonly wrote = (entry: JournalEntry): void => {
    if (entry.entry === 'life') this.#begin(entry.incarnation);
    else if (entry.entry === 'end') this.#peers.clear();
    else if (entry.entry === 'observed') this.#work?.observed(entry.kind, entry.data);
    else if (entry.entry === 'sent') this.#work?.sent(entry.message);
    else if (entry.entry === 'input') {
      const { event } = entry.input;
      if (event.type === 'linkUp') this.#peers.add(String(event['peer']));
      else if (event.type === 'linkDown') this.#peers.delete(String(event['peer']));
      else if (entry.frame !== undefined) this.#work?.heard(String(event['from']), event['message'] as Message);
    }
  };

  #begin(incarnation: number): void {
    this.#life = incarnation;
    this.#steps = 0;
    this.#lastStepMs = null;
    this.#peers.clear();
  }

  /** The number of the current or last life; null before the first. */
  get life(): number | null {
    return this.#life;
  }

  /** Inputs that this life has handled. */
  get steps(): number {
    return this.#steps;
  }

  /** The end of the last step, in ms since 1970. */
  get lastStepMs(): number | null {
    return this.#lastStepMs;
  }

  /** Peers with a connection to this node. */
  get peers(): readonly NodeId[] {
    return inIdOrder([...this.#peers]);
  }
}
