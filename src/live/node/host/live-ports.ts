/**
 * The ports that a live node gives to its host. The commands of a step go into the outbox, and into the
 * journal in the same order; the input itself is written before the step is taken.
 */
import type { Frame } from '../../../host/frames.ts';
import type { HostPorts, SignerPort } from '../../../host/ports.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { BlobStore } from '../../../kernel/storage/blobs.ts';
import type { StepName } from './journal-entry.ts';
import type { NodeJournal } from './node-journal.ts';
import type { NodeRecords } from './node-records.ts';
import type { NodeTasks } from './node-tasks.ts';
import type { NodeTimers } from './node-timers.ts';
import type { Outbox } from './outbox.ts';
import type { Origin } from './pending.ts';

export interface LiveParts {
  readonly outbox: Outbox;
  readonly journal: NodeJournal;
  readonly timers: NodeTimers;
  readonly records: NodeRecords;
  readonly tasks: NodeTasks;
  readonly blobs: BlobStore;
  readonly signer: SignerPort;
  readonly origin: () => Origin;
  /** The current step. */
  readonly step: () => StepName;
  readonly send: (frame: Frame) => void;
  readonly refuse: (frame: Frame, reason: string) => void;
  readonly observed: (kind: string, data: ValueMap) => void;
}

export function livePorts(parts: LiveParts): HostPorts {
  const { outbox, journal, timers, records, tasks, blobs, signer, origin, step, send, refuse, observed } = parts;
  return {
    transport: {
      send: (frame) => outbox.add(() => send(frame)),
      refuse: (frame, reason) => outbox.add(() => refuse(frame, reason)),
    },
    timers: { arm: (_node, timer) => timers.arm(timer, step()), cancel: (_node, id) => timers.cancel(id) },
    store: {
      save: (_node, command) => {
        const cause = step();
        outbox.add(() => records.save(command, cause));
      },
    },
    compute: {
      compute: (_node, command) => {
        const cause = step();
        outbox.add(() => tasks.begin(command, cause));
      },
      clear: () => {
        const cause = step();
        outbox.add(() => tasks.clear(cause));
      },
    },
    blobs: { has: (ref) => blobs.has(ref) },
    signer,
    observer: {
      input: (_node, input) => journal.input(input, origin()),
      command: (_node, command, generation, frame) => {
        if (frame === undefined) outbox.add(() => journal.command(command, generation));
        else outbox.add(() => journal.sent(frame));
      },
      record: (_node, { kind, data }) => {
        outbox.add(() => journal.observed(kind, data));
        observed(kind, data);
        return true; // Where a fault waits for this observation, the outbox holds the rest back, and the node may be killed there.
      },
      reject: (_node, { reason }) => outbox.add(() => journal.rejected(reason)),
      acted: (_node, wrapping, what) => outbox.add(() => journal.hit(wrapping, what)),
    },
  };
}
