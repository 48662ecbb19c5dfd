/**
 * One input to a server's or a client's receipts: the state, which is replaced and never changed in place, and the
 * commands so far.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { RecordCommand, RejectCommand, SaveCommand, SendCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { VaultCall, VaultCommand } from '../../../kernel/vault.ts';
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

export class Turn<State extends { readonly terms: Terms }> {
  state: State;
  readonly now: Micros;
  readonly commands: (SendCommand | SaveCommand | RecordCommand | RejectCommand | VaultCommand)[] = [];

  constructor(state: State, now: Micros) {
    this.state = state;
    this.now = now;
  }

  get terms(): Terms {
    return this.state.terms;
  }

  set(changes: Partial<State>): void {
    this.state = { ...this.state, ...changes };
  }

  send(to: NodeId, message: ReceiptMessage): void {
    this.commands.push({ type: 'send', to, message });
  }

  save(key: string, value: Value, ticket = ''): void {
    this.commands.push({ type: 'save', key, value, ticket });
  }

  observe<Kind extends keyof ReceiptObservations>(kind: Kind, data: ReceiptObservations[Kind]): void {
    this.commands.push({ type: 'record', kind, data });
  }

  reject(reason: string, from: NodeId): void {
    this.commands.push({ type: 'reject', reason, data: { from } });
  }

  /** The answer brings `about` back, as the second item of its ticket. */
  askVault(about: Value, call: VaultCall): void {
    this.commands.push({ type: 'vault', ticket: [receiptsTicket, about], calls: [call] });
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
