/**
 * The processes of one program that are in memory. They are only a cache: a missing process is rebuilt by replaying its
 * journal of inputs.
 */
import { hash } from 'node:crypto';
import { InvariantViolation } from '../kernel/assert.ts';
import { decode, encode } from '../kernel/codec.ts';
import type { StepCommand } from '../kernel/step.ts';
import { stuckStep, watched } from '../platform/watchdog.ts';
import { entriesOf, isWhole, withEntry, type Journal } from './journal.ts';
import { programLimits } from './limits.ts';
import type { MachineIdentity, MachineInput } from './machine/machine.ts';
import { ProgramNode } from './program-node.ts';
import type { Program } from './program.ts';
import { takeIsolateBack } from './runtime/isolate.ts';
import { busiestPlace } from './runtime/stuck.ts';

interface Kept {
  /**
   * The digest of the inputs that the process has handled. It is undefined during a step, and remains undefined if the
   * step throws, so that a broken process is never reused.
   */
  digest: string | undefined;
  readonly node: ProgramNode;
}

type Incarnation = MachineIdentity & { readonly journal: Journal };

export class Processes {
  readonly #program: Program;
  readonly #wakeEvent: string;
  /** The processes of each node, by node id, the newest first. */
  readonly #kept = new Map<string, Kept[]>();

  constructor(program: Program, wakeEvent: string) {
    this.#program = program;
    this.#wakeEvent = wakeEvent;
  }

  step(
    incarnation: Incarnation,
    input: MachineInput,
  ): { journal: Journal; commands: readonly StepCommand[]; node: ProgramNode } {
    stuckStep.explain = () => this.#explainStuck(incarnation, input);
    try {
      const kept = this.#find(incarnation) ?? this.#make(incarnation);
      const journal = withEntry(begun(incarnation), encode(input));
      kept.digest = undefined;
      const commands = kept.node.step(input);
      kept.digest = journal.digest;
      return { journal, commands, node: kept.node };
    } finally {
      stuckStep.explain = undefined;
    }
  }

  /**
   * Finds the place in the code at which the watchdog stopped a step. The process is dropped, since it may hold much
   * memory.
   */
  #explainStuck(incarnation: Incarnation, input: MachineInput): string {
    const drop = (): void => {
      takeIsolateBack();
      for (const { node } of this.#kept.get(incarnation.self)?.splice(0) ?? []) node.dispose();
    };
    drop();
    try {
      const place = busiestPlace(this.#program.bundle, () => {
        const { node } = watched(() => this.#make(incarnation));
        return () => node.step(input);
      });
      return place === undefined ? '' : `, at ${place}`;
    } catch {
      return ''; // The journal is too long to be taken again.
    } finally {
      drop();
    }
  }

  #find({ self, journal }: Incarnation): Kept | undefined {
    return this.#kept.get(self)?.find(({ digest }) => digest === journal.digest);
  }

  #make({ self, incarnation, known, journal }: Incarnation): Kept {
    if (!isWhole(journal)) {
      const inputs = `over ${programLimits.journalBytesMax / 2 ** 20} MiB of inputs since its start`;
      const words = `${self} has had ${inputs}, so no checkpoint of it can be restored: shorten the run`;
      throw new InvariantViolation(words, { node: self, limit: 'journal' });
    }
    const node = new ProgramNode(this.#program, { self, incarnation, known }, this.#wakeEvent);
    const kept = { digest: undefined, node };
    const all = [kept, ...(this.#kept.get(self) ?? [])];
    for (const old of all.splice(programLimits.processesOfNodeMax)) old.node.dispose();
    this.#kept.set(self, all);
    for (const entry of entriesOf(journal)) node.step(decode(entry) as MachineInput);
    return kept;
  }
}

/**
 * Starts an empty journal's digest with the machine's identity, so that equal inputs to different machines get
 * different digests.
 */
function begun({ self, incarnation, known, journal }: Incarnation): Journal {
  if (journal.digest !== '') return journal;
  return { ...journal, digest: hash('sha256', encode([self, incarnation, known]), 'base64') };
}
