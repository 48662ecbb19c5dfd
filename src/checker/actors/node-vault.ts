/**
 * A node's vault in the checker: the real `Vault` over symbolic primitives, loaded from a node state for each step.
 * A write to its disk is atomic and never fails.
 */
import { ActRefused } from '../../crypto/acts.ts';
import { scenarioSignatures } from '../../crypto/scenario-keys.ts';
import type { SymbolicPrimitives } from '../../crypto/symbolic/primitives.ts';
import { NotSymbolic } from '../../crypto/symbolic/terms.ts';
import { Vault, type VaultEntry } from '../../crypto/vault.ts';
import { describeThrown } from '../../host/describe-thrown.ts';
import { Vocabulary, openedEvent } from '../../host/frames.ts';
import { forgetReceived, openMessage, sealMessage } from '../../host/sealing.ts';
import type { HostedCommand } from '../../host/stepper/stepper.ts';
import { assert } from '../../kernel/assert.ts';
import { encode } from '../../kernel/codec.ts';
import type { InputEvent, SendCommand } from '../../kernel/contract.ts';
import { compareBytes, equalBytes } from '../../kernel/encoding/bytes.ts';
import { compareText } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { namesBlobs } from '../../kernel/storage/blobs.ts';
import { privateHandle, sealedKind, type SealedMessage } from '../../kernel/vault.ts';
import type { ActorSteps, StepOutcome } from './actor-steps.ts';
import { BeyondChecker, CheckRefused } from './refused.ts';
import type { CheckedNode } from './system.ts';

export type MarkedSecret = { readonly name: string; readonly bytes: Uint8Array };

export type VaultState = {
  readonly entries: readonly VaultEntry[];
  /** How often the node has drawn random bytes, in all incarnations. */
  readonly drawn: number;
  /** Sorted. They outlive their entries, because the intruder may learn a secret that the node has forgotten. */
  readonly marked: readonly MarkedSecret[];
};

export const emptyVault: VaultState = { entries: [], drawn: 0, marked: [] };

export const vaultAfterCrash = (state: VaultState): VaultState => ({
  ...state,
  entries: state.entries.filter(({ keep }) => keep === 'disk'),
});

/** An input together with all answers of the vault that follow it. Its sends are sealed. */
export type SettledOutcome = StepOutcome & { readonly vault: VaultState };

export class NodeVault {
  readonly #node: CheckedNode;
  readonly #actor: ActorSteps;
  readonly #vocabulary: Vocabulary;
  readonly #vault: Vault;
  /** Of the transaction under way. */
  #drawn = 0;
  #marked: readonly MarkedSecret[] = [];

  constructor(node: CheckedNode, actor: ActorSteps, primitives: SymbolicPrimitives) {
    this.#node = node;
    this.#actor = actor;
    this.#vocabulary = new Vocabulary(node.role);
    const noBlobs = (): never => {
      throw new BeyondChecker(`the vault of ${node.id} reads or writes a blob, and the checker has none`);
    };
    this.#vault = new Vault(node.role, {
      signatures: scenarioSignatures(primitives, node.id),
      primitives,
      blobs: { read: noBlobs, write: noBlobs },
      random: (bytes) => primitives.terms.leaf('random', `${node.id}#${(this.#drawn += 1)}`, bytes).bytes.slice(),
      markSecret: (name, bytes) => this.#mark({ name, bytes: bytes.slice() }),
    });
  }

  /** The event that the actor gets for an input: a sealed frame is opened first. */
  opened(state: VaultState, event: InputEvent): readonly [InputEvent, VaultState] {
    if (event.type !== sealedKind || this.#node.role.ciphers === undefined) return [event, state];
    const from = event['from'] as string;
    const sealed = event['message'] as SealedMessage;
    const kinds = this.#vocabulary;
    return this.#transact(
      state,
      (vault) =>
        openedEvent(
          from,
          openMessage(vault, from, sealed, (message) => kinds.refusalOf(message.kind, message), kinds),
        ),
      (reason) => ({ type: 'openFailed', peer: from, session: sealed.session, reason }),
    );
  }

  /** Carries out the vault commands of a step, and gives the actor their answers until none is left. */
  settle(
    state: VaultState,
    outcome: StepOutcome,
    waiting: readonly InputEvent[] = [],
    depth = 0,
  ): readonly SettledOutcome[] {
    const answers = [...waiting];
    const commands: HostedCommand[] = [];
    let vault = state;
    try {
      assert(depth <= limits.vaultAnswersInARowMax, 'each of its answers causes another command');
      for (const command of outcome.commands) vault = this.#carry(vault, command, commands, answers);
      if (vault.entries.some(({ handle }) => handle.startsWith(privateHandle('')))) {
        [, vault] = this.#transact(vault, forgetReceived);
      }
    } catch (error) {
      if (error instanceof CheckRefused) throw error;
      return [
        {
          ...outcome,
          vault,
          snapshot: undefined,
          failure: `the vault of ${this.#node.id} failed: ${describeThrown(error)}`,
        },
      ];
    }
    const [answer, ...later] = answers;
    if (answer === undefined || outcome.snapshot?.status !== 'active') return [{ ...outcome, commands, vault }];
    return this.#actor
      .give(outcome.snapshot, answer)
      .flatMap((next) => this.settle(vault, next, later, depth + 1))
      .map((last) => ({
        ...last,
        commands: [...commands, ...last.commands],
        choices: [...outcome.choices, ...last.choices],
        stoodFor: outcome.stoodFor || last.stoodFor,
      }));
  }

  #carry(state: VaultState, command: HostedCommand, commands: HostedCommand[], answers: InputEvent[]): VaultState {
    if (command.type === 'vault') {
      const [answer, after] = this.#transact(state, (vault) => vault.run(command));
      answers.push(answer);
      return answer.type === 'vaultDone' ? after : state;
    }
    if (command.type !== 'send' || command.session === undefined) {
      commands.push(command);
      return state;
    }
    const { to, message, session } = command;
    const { definition } = this.#vocabulary.requireMessageType(message);
    const [sealed, after] = this.#transact<SendCommand | string>(
      state,
      (vault) => ({
        type: 'send',
        to,
        message: sealMessage(vault, to, { session, message, bytes: encode(message) }, definition.private, {
          isLarge: definition.large === true,
          isData: this.#vocabulary.mayBeData(message.kind) && namesBlobs(message),
        }),
      }),
      (reason) => reason,
    );
    if (typeof sealed === 'string') answers.push({ type: 'sendRefused', to, kind: message.kind, reason: sealed });
    else commands.push(sealed);
    return after;
  }

  #transact<Result>(
    state: VaultState,
    work: (vault: Vault) => Result,
    refused?: (reason: string) => Result,
  ): [Result, VaultState] {
    this.#vault.load(state.entries);
    [this.#drawn, this.#marked] = [state.drawn, state.marked];
    let result: Result;
    try {
      result = work(this.#vault);
    } catch (error) {
      if (error instanceof NotSymbolic) throw new BeyondChecker(`in the vault of ${this.#node.id}, ${error.message}`);
      if (!(error instanceof ActRefused) || refused === undefined) throw error;
      result = refused(error.message);
    }
    return [result, { entries: this.#vault.entries(), drawn: this.#drawn, marked: this.#marked }];
  }

  #mark(secret: MarkedSecret): void {
    if (this.#marked.some(({ name, bytes }) => name === secret.name && equalBytes(bytes, secret.bytes))) return;
    this.#marked = [...this.#marked, secret].sort(
      (a, b) => compareText(a.name, b.name) || compareBytes(a.bytes, b.bytes),
    );
  }
}
