/**
 * The ports of an actor under test. They record its commands and carry out none of them.
 *
 * The test answers the commands (actor-harness.ts). Only signatures and the vault are real, with keys that follow from
 * the seed.
 */
import type { SimulatedIdentities } from '../crypto/simulated-identities.ts';
import type { Vault } from '../crypto/vault.ts';
import type { OperationOutcome } from '../host/operations.ts';
import type { HostPorts } from '../host/ports.ts';
import type { HostedCommand } from '../host/stepper/stepper.ts';
import type { ComputeCommand, Message, SaveCommand } from '../kernel/contract.ts';
import type { BlobStore } from '../kernel/storage/blobs.ts';

export class AskedPorts {
  readonly ports: HostPorts;
  /** Commands since this list was last replaced. */
  commands: HostedCommand[] = [];
  /** Saves and tasks that wait for an answer, oldest first. */
  readonly saves: SaveCommand[] = [];
  readonly tasks: ComputeCommand[] = [];
  /** Everything that the host has refused, in words. */
  readonly refusals: string[] = [];
  /** For each `send` that the host did not refuse, the message that travels. */
  readonly onWire = new WeakMap<HostedCommand, Message>();
  readonly outcomes = new Map<string, OperationOutcome>();

  constructor(blobs: BlobStore, identities: SimulatedIdentities, vault?: Vault) {
    this.ports = {
      vault,
      owner: {
        answered: (id, outcome) => {
          this.outcomes.set(id, outcome);
        },
      },
      transport: {
        send: ({ message }) => {
          this.onWire.set(this.commands.at(-1)!, message);
        },
        refuse: (frame, reason) => {
          this.refusals.push(`${frame.kind} to ${frame.to}: ${reason}`);
        },
      },
      timers: { arm: () => {}, cancel: () => {} },
      store: {
        save: (_, command) => {
          this.saves.push(command);
        },
      },
      compute: {
        compute: (_, command) => {
          this.tasks.push(command);
        },
      },
      observer: {
        input: () => 0,
        command: (_, command) => {
          this.commands.push(command.type === 'send' ? { ...command } : command);
        },
        record: (_, command) => this.commands.push(command) > 0,
        reject: () => {},
        acted: () => {},
      },
      blobs,
      signer: {
        sign: (node, bytes) => identities.signerOf(node).sign(bytes),
        verify: (node, bytes, signature) => identities.verify(node, bytes, signature),
      },
    };
  }

  /** Drops the waiting saves and tasks, because the life that issued them is over. */
  forget(): void {
    this.saves.length = 0;
    this.tasks.length = 0;
  }
}
