/**
 * Folds one incarnation of a live node offline, with the same host; the output must match its journal.
 *
 * The host writes its actor's commands into a journal of its own, with the writer that the live node had, and the two
 * are compared entry by entry. Nothing is carried out.
 */
import { signatureBytes } from '../../crypto/identity.ts';
import type { Frame } from '../../host/frames.ts';
import { HostedNode, type NodeSpecification } from '../../host/node.ts';
import type { HostPorts } from '../../host/ports.ts';
import type { HostedCommand } from '../../host/stepper/stepper.ts';
import type { Timer } from '../../host/timers.ts';
import { firstDifferingPath, partAt, valueText } from '../../judge/first-difference.ts';
import type { Value } from '../../kernel/codec.ts';
import type { DrawKey } from '../../kernel/draws.ts';
import { namesBlobs } from '../../kernel/storage/blobs.ts';
import type { InputTaken, JournalEntry, LifeBegun } from '../../live/node/host/journal-entry.ts';
import { NodeJournal } from '../../live/node/host/node-journal.ts';

/** Called for each command of an actor except `record`, with the generation of a timer or the frame of a message. */
export type HearCommand = (command: HostedCommand, generation: number, frame: Frame | undefined) => void;

export class FoldedLife {
  readonly #hosted: HostedNode;
  readonly #journal: NodeJournal;
  readonly #adversary: string | undefined;
  /** Entries that the latest step produced and that have not yet been matched in the stored journal. */
  #asked: JournalEntry[] = [];
  /** The timer that fired as the latest input, if any. */
  fired: Timer | undefined;

  constructor(specification: NodeSpecification, life: LifeBegun, root: DrawKey, hear: HearCommand) {
    this.#adversary = specification.wrapping?.id;
    const append = (entry: Value): void => {
      const written = entry as unknown as JournalEntry;
      if (this.#isAskedFor(written)) this.#asked.push(written);
    };
    this.#journal = new NodeJournal({ append, flush: () => {}, close: () => {} }, () => 0, life);
    this.#hosted = new HostedNode(specification, portsOf(this.#journal, hear), root);
    this.#hosted.setEarlierIncarnations(life.incarnation);
  }

  /** The folded node after its latest input. */
  get node(): Pick<HostedNode, 'charts' | 'finished'> {
    return this.#hosted;
  }

  /** Whether the latest step has entries that `compare` has not been given yet. */
  get isInStep(): boolean {
    return this.#asked.length > 0;
  }

  /** Whether an entry comes from the actor, rather than from its host or the fault injector. */
  #isAskedFor(entry: JournalEntry): boolean {
    if (entry.entry === 'observed') return !entry.kind.startsWith('world-');
    return (
      entry.entry === 'command' || entry.entry === 'sent' || (entry.entry === 'hit' && entry.fault === this.#adversary)
    );
  }

  /** Applies the next input; returns a message if the previous step issued commands that the journal lacks. */
  take({ input, cause, frame }: InputTaken): string | undefined {
    const [missing] = this.#asked;
    if (missing !== undefined) {
      return `the journal does not have what the step before it asks for: ${valueText(withoutTime(missing))}`;
    }
    this.#journal.input(input, { at: 0, cause, frame });
    this.fired = frame === undefined ? this.#hosted.timers.firedBy(input.event) : undefined;
    if (this.fired !== undefined) this.#hosted.timers.fire(this.fired.id, this.fired.generation);
    if (input.event.type === 'start') this.#hosted.start(input);
    else this.#hosted.handle(input);
    return undefined;
  }

  /** Compares a stored entry with the folded one; returns a message if they differ. */
  compare(stored: JournalEntry): string | undefined {
    if (stored.entry === 'state') return differenceOf('snapshot', stored.snapshot, this.#hosted.persisted);
    if (!this.#isAskedFor(stored)) return undefined;
    const asked = this.#asked.shift();
    if (asked === undefined) {
      return `the journal has ${valueText(withoutTime(stored))}, and the actor asks for nothing more`;
    }
    // A fold has no keys and no blobs, so it knows neither the size of a ciphertext nor which references are data.
    const isUnknown = stored.entry === 'sent' && (stored.session !== undefined || namesBlobs(stored.message));
    const size = isUnknown ? { sizeBytes: stored.sizeBytes } : {};
    return differenceOf('what it asks for', withoutTime(stored), withoutTime({ ...asked, ...size }));
  }
}

function withoutTime(entry: JournalEntry): Value {
  const { at: _, ...rest } = entry;
  return rest as unknown as Value;
}

function differenceOf(what: string, stored: Value, folded: Value | undefined): string | undefined {
  const path = firstDifferingPath(stored, folded);
  if (path === undefined) return undefined;
  if (path === '') {
    return `${what} is ${valueText(stored)} in the journal, and ${valueText(folded)} when its inputs are folded`;
  }
  const left = partAt(stored, path);
  const right = folded === undefined ? undefined : partAt(folded, path);
  return `${what} differs in ${path}: the journal has ${valueText(left)}, and its inputs give ${valueText(right)}`;
}

/**
 * Ports that journal commands without executing them. Signatures are dummies: the keys were discarded after the run,
 * and no journal holds a signature of its own node.
 */
function portsOf(journal: NodeJournal, hear: HearCommand): HostPorts {
  const nothing = (): void => {};
  return {
    transport: { send: nothing, refuse: nothing },
    timers: { arm: nothing, cancel: nothing },
    store: { save: nothing },
    compute: { compute: nothing },
    blobs: { has: () => true },
    signer: { sign: () => new Uint8Array(signatureBytes), verify: () => false },
    observer: {
      input: () => journal.lastInput,
      command: (_node, command, generation, frame) => {
        hear(command, generation, frame);
        if (frame === undefined) journal.command(command, generation);
        else journal.sent(frame);
      },
      record: (_node, { kind, data }) => {
        journal.observed(kind, data);
        return true;
      },
      reject: nothing,
      acted: (_node, wrapping, what) => journal.hit(wrapping, what),
    },
  };
}
