/** The vault of a live node, and the operations that its owner waits for. */
import { randomBytes, randomFillSync } from 'node:crypto';
import { ActRefused, type NodeSignatures } from '../../../crypto/acts.ts';
import { Vault, type VaultCode } from '../../../crypto/vault.ts';
import { beginOperation, type OwnerOperation, type OperationOutcome } from '../../../host/operations.ts';
import type { SignerPort } from '../../../host/ports.ts';
import { blobsForActs } from '../../../host/vault-ports.ts';
import { encode } from '../../../kernel/codec.ts';
import type { InputEvent } from '../../../kernel/contract.ts';
import { encodedSize } from '../../../kernel/encoding/encoded-size.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import type { BlobStore } from '../../../kernel/storage/blobs.ts';
import { primitivesNode } from '../../../platform/primitives.ts';
import { primitivesSodium } from '../../../platform/sodium.ts';
import { readVaultFile, writeVaultFile } from '../storage/vault-file.ts';

/**
 * Throws `VaultFileRefused`. Writes are synchronous, so nothing leaves the node before they are durable. `fault` is
 * asked before each, and may give a reason for it to fail.
 */
export function openLiveVault(
  code: VaultCode,
  folder: string,
  blobs: BlobStore,
  fault?: () => string | undefined,
  isDeployed: boolean = false,
  signatures?: NodeSignatures,
): Vault {
  const vault = new Vault(code, {
    primitives: { ...(primitivesSodium() ?? primitivesNode), isDeployed },
    blobs: blobsForActs(blobs),
    signatures,
    random: (bytes) => randomFillSync(new Uint8Array(bytes)),
    write: (changed) => fault?.() ?? writeVaultFile(folder, changed.entries('disk')),
  });
  vault.load(readVaultFile(folder));
  return vault;
}

/** The node's key also signs frames and handshakes, so what an act signs has a domain of its own. */
export function signaturesOf(self: NodeId, signer: SignerPort, secret?: Uint8Array): NodeSignatures {
  const inDomain = (bytes: Uint8Array): Uint8Array => encode(['orrery signed by an act v1', bytes]);
  return {
    ...(secret && { ownKey: () => primitivesNode.verifyingKey(secret) }),
    sign: (bytes) => signer.sign(self, inDomain(bytes)),
    verify: (node, bytes, signature) => signer.verify(node, inDomain(bytes), signature),
  };
}

const placeKeptMs = 60_000;

export class NodeOperations {
  readonly #vault: Vault | undefined;
  readonly #incarnation: number;
  readonly #inform: (event: InputEvent) => void;
  readonly #waiting = new Map<
    string,
    { readonly sinceMs: number; readonly end: (outcome: OperationOutcome) => void }
  >();
  /** Another node, or this one on a new disk, counts the same numbers. A role may tell calls apart by id alone. */
  readonly #uniqueSuffix = `-${randomBytes(8).toString('hex')}`;
  #count = 0;

  constructor(vault: Vault | undefined, incarnation: number, inform: (event: InputEvent) => void) {
    this.#vault = vault;
    this.#incarnation = incarnation;
    this.#inform = inform;
  }

  /** Roles whose operations are not typed may rely on short ids. */
  async begin(operation: Omit<OwnerOperation, 'id'>, signal?: AbortSignal, isTyped = false): Promise<OperationOutcome> {
    if (signal?.aborted === true) return { declined: 'aborted' };
    if (!this.#makeRoom()) return { declined: 'tooManyOperations' };
    // The input goes into the journal, where a value that does not fit would end the node.
    if (encodedSize([[[operation.input]]]) > 2 * limits.inputBytesMax) return { declined: 'tooLarge' };
    const id = `${this.#incarnation}-${(this.#count += 1)}${isTyped ? this.#uniqueSuffix : ''}`;
    const declined = this.deliver({ ...operation, id });
    if (declined !== undefined) return { declined };
    const abort = (): void => this.answered(id, { declined: 'aborted' });
    signal?.addEventListener('abort', abort);
    const outcome = await new Promise<OperationOutcome>(
      (end) => void this.#waiting.set(id, { sinceMs: performance.now(), end }),
    );
    signal?.removeEventListener('abort', abort);
    return outcome;
  }

  /** Gives an operation to the actor, or returns the reason for which the vault refuses it. */
  deliver(operation: OwnerOperation): string | undefined {
    try {
      this.#inform(beginOperation(this.#vault, operation));
      return undefined;
    } catch (error) {
      if (error instanceof ActRefused) return error.message;
      throw error;
    }
  }

  /** Whether one more call may wait. A call that the role has long left open gives up its place. */
  #makeRoom(): boolean {
    if (this.#waiting.size < limits.operationsPerNodeMax) return true;
    const [oldest, { sinceMs }] = this.#waiting.entries().next().value!;
    if (performance.now() - sinceMs < placeKeptMs) return false;
    this.answered(oldest, { declined: 'outcomeUnknown' });
    return true;
  }

  answered(id: string, outcome: OperationOutcome): void {
    this.#waiting.get(id)?.end(outcome);
    this.#waiting.delete(id);
  }

  close(): void {
    for (const id of this.#waiting.keys()) this.answered(id, { declined: 'nodeStopped' });
  }
}
