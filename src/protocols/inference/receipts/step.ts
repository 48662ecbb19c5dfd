/** What the receipts of a server and of a client share: their terms, their step and their records. */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { CopyingStep } from '../../../kernel/step.ts';
import type { VaultCall } from '../../../kernel/vault.ts';
import type { NamedKeys } from '../../chain/ledger/plan.ts';
import type { Signable } from './acts.ts';
import type { ReceiptMessage } from './messages.ts';
import type { ReceiptObservations } from './observations.ts';
import type { ReceiptsOptions } from './options.ts';
import type { Receipt } from './receipt.ts';

/** What stays the same during an incarnation. `keys` are those of the genesis; null without a ledger. */
export type Terms = Required<ReceiptsOptions> & {
  readonly self: NodeId;
  readonly model: string;
  readonly keys: NamedKeys | null;
};

/** What the tickets of all its vault commands begin with. */
export const receiptsTicket = 'receipts';

export class ReceiptsStep<State extends { readonly terms: Terms }> extends CopyingStep<
  State,
  ReceiptMessage,
  ReceiptObservations
> {
  get terms(): Terms {
    return this.state.terms;
  }

  /** The answer brings `about` back, as the second item of its ticket. */
  askVault(about: Value, call: VaultCall): void {
    this.vault([receiptsTicket, about], call);
  }

  signable(receipt: Receipt): Signable {
    const { keys } = this.terms;
    const named = [receipt.client, receipt.server].flatMap((node) =>
      keys?.[node] === undefined ? [] : [[node, keys[node]] as const],
    );
    return { receipt, keys: keys === null ? null : Object.fromEntries(named) };
  }
}

/** The records whose keys begin with `prefix`, by the rest of their keys, in order. */
export function recordsUnder<Kept extends Value>(records: ValueMap, prefix: string): [string, Kept][] {
  return Object.keys(records)
    .filter((key) => key.startsWith(prefix))
    .sort()
    .map((key) => [key.slice(prefix.length), records[key] as Kept]);
}

/**
 * Each position that a peer signs for makes up for this part of one that was written off, so that honest losses do not
 * add up.
 */
const madeUpShare = 1 / 8;

export const lostAfter = (lost: number, signedPositions: number): number =>
  Math.max(0, lost - Math.floor(signedPositions * madeUpShare));
