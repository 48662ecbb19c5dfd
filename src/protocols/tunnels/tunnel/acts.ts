/**
 * What the ends of a tunnel do in their vaults. Keys, HTX connections and content stay there; actors see ciphertext and
 * headers.
 */
import { ActRefused, defineAct, type ActContext, type AnyAct } from '../../../crypto/acts.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import { noBytes } from '../../../crypto/noise-cipher.ts';
import type { KeyPair } from '../../../crypto/noise.ts';
import { keyBytes } from '../../../crypto/primitives.ts';
import { scenarioKey } from '../../../crypto/scenario-keys.ts';
import { concatBytes, fromHex, toHex } from '../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { isPrivateRef, privateHandle, type Handle, type PrivateRef } from '../../../kernel/vault.ts';
import { admitBy, admitTicket, type TicketRate } from '../htx/admission.ts';
import { joined } from '../htx/byte-queue.ts';
import { acceptHtx, dialHtx, driveHtx, narrowerWindowOf, type Outcome } from '../htx/in-vault.ts';
import type { HtxSettings, ProfileName } from '../htx/profiles.ts';
import { makeTicket, ticketBytes } from '../htx/tickets.ts';
import { bytesOf, chunksOf } from './messages.ts';
import { carriedPieceBytesMax } from './operations.ts';
import { readRecords, writeRecords, type TunnelRecord, type WireRecord } from './records.ts';
import {
  answerBytes,
  freshPair,
  keyInAnswer,
  signedAnswer,
  signedTicket,
  verifySigned,
  type Ends,
} from './vouching.ts';

/** A live owner's content is in the vault already; a scenario's is no secret. */
export type Content = PrivateRef | Uint8Array;
export type HtxChoice = { readonly profile: ProfileName; readonly settings: Partial<HtxSettings> };

/** What came of one input of a link. */
export type Exchange = {
  /** The `chunks` of the messages for the route. */
  readonly output: readonly (readonly Uint8Array[])[];
  /** The peer's static key, if the handshake has just ended. */
  readonly peerKey: string | null;
  /** Beside `peerKey`, the peer's window if it is narrower than this end's. */
  readonly peerWindowBytes?: number;
  readonly records: readonly TunnelRecord[];
  /** Why the link cannot go on. */
  readonly failure: string | null;
};

type ClientKeys = { readonly own: KeyPair; readonly serverKey: Uint8Array; readonly ticketKey: Uint8Array };
type ServerKeys = { readonly own: KeyPair; readonly ticket: KeyPair; readonly clients: readonly Uint8Array[] };
/** A client's link whose server has yet to sign a key. `heard` is the beginning of that answer. */
type Calling = { readonly ends: Ends; readonly own: KeyPair; readonly htx: HtxChoice; readonly heard: Uint8Array };
/** The beginning of a record, and the number of records before it. */
type Unread = { readonly rest: Uint8Array; readonly count: number };

const keysHandle = 'tunnel/keys';
const connectionHandle = (link: number): Handle => `tunnel/link/${link}`;
const unreadHandle = (link: number): Handle => `tunnel/unread/${link}`;
const callingHandle = (link: number): Handle => `tunnel/calling/${link}`;
/** The client's first stream carries all records. */
const stream = 1;

export const digestOf = (bytes: Uint8Array): string => toHex(sha256Pure(bytes).subarray(0, 8));
/** Identifies a ticket by the digest of its proof, which is the only part of a ticket that nobody can alter. */
export const digestOfTicket = (ticket: Uint8Array): string =>
  digestOf(ticket.subarray(ticketBytes - keyBytes, ticketBytes));

function bytesIn(vault: ActContext, content: Content): Uint8Array {
  const bytes =
    content instanceof Uint8Array ? content : isPrivateRef(content) ? vault.get(content.private) : undefined;
  if (!(bytes instanceof Uint8Array)) throw new ActRefused('unknownContent');
  return bytes;
}

function pairOf({ primitives }: ActContext, secret: Uint8Array): KeyPair {
  if (secret.length !== keyBytes) throw new ActRefused('badKey');
  return { secret, publicKey: primitives.publicKey(secret) };
}

type OwnersKeys = { readonly secret: PrivateRef } & (
  | { readonly serverKey: string; readonly ticketKey: string }
  | { readonly ticketSecret: PrivateRef; readonly clients: readonly string[] }
);

export const installKeys = defineAct('tunnel/keys', (given: OwnersKeys, vault): null => {
  const own = pairOf(vault, bytesIn(vault, given.secret));
  if ('clients' in given) {
    const ticket = pairOf(vault, bytesIn(vault, given.ticketSecret));
    vault.put(keysHandle, { own, ticket, clients: given.clients.map(fromHex) }, 'memory');
    return null;
  }
  const serverKey = fromHex(given.serverKey);
  const ticketKey = fromHex(given.ticketKey);
  if ([serverKey, ticketKey].some((key) => vault.primitives.agree(own.secret, key) === undefined)) {
    throw new ActRefused('badKey');
  }
  vault.put(keysHandle, { own, serverKey, ticketKey }, 'memory');
  return null;
});

type Cast = { readonly self: NodeId; readonly server: NodeId; readonly clients: readonly NodeId[] };

/** Insecure keys from the names of a scenario's nodes. */
export const scenarioKeys = defineAct('tunnel/scenario-keys', ({ self, server, clients }: Cast, vault): null => {
  if (vault.primitives.isDeployed === true) throw new ActRefused('scenarioIdentity');
  const keyPairNamed = (name: string): KeyPair => pairOf(vault, scenarioKey(vault.primitives, name));
  const own = keyPairNamed(self);
  const ticket = keyPairNamed(`the tickets of ${server}`);
  const keys: ClientKeys | ServerKeys =
    self === server
      ? { own, ticket, clients: clients.map((client) => keyPairNamed(client).publicKey) }
      : { own, serverKey: keyPairNamed(server).publicKey, ticketKey: ticket.publicKey };
  vault.put(keysHandle, keys, 'memory');
  return null;
});

/** The start of a carrier. Its one lasting key hides the server's counts of tickets. Returns whether it is deployed. */
export const beginCarrying = defineAct('tunnel/begin-carrying', (_: Record<never, never>, vault): boolean => {
  vault.put(keysHandle, freshPair(vault), 'memory');
  return vault.primitives.isDeployed === true;
});

type Call = { readonly link: number; readonly ends: Ends; readonly htx: HtxChoice; readonly wallUs: Micros };

export const signTicket = defineAct('tunnel/sign-ticket', ({ link, ends, htx, wallUs }: Call, vault): Uint8Array => {
  const own = freshPair(vault);
  vault.put(callingHandle(link), { ends, own, htx, heard: noBytes }, 'memory');
  return signedTicket(vault, ends, own.publicKey, { profile: htx.profile, wallUs });
});

export const ticketForLink = defineAct(
  'tunnel/ticket',
  (order: { readonly profile: ProfileName; readonly wallUs: Micros }, vault) => {
    const ticket = makeTicket(vault, { ...order, ticketKey: (vault.get(keysHandle) as ClientKeys).ticketKey });
    if (ticket === undefined) throw new ActRefused('badKey');
    return ticket;
  },
);

type Caller = {
  readonly link: number;
  readonly htx: HtxChoice;
  readonly ticket: Uint8Array;
  readonly source: string;
  readonly rate: TicketRate;
  readonly wallUs: Micros;
  readonly nowUs: Micros;
};

/** Returns the digest of the ticket, or why it is refused. */
export const admitLink = defineAct('tunnel/admit', ({ link, htx, ...presented }: Caller, vault): Admission => {
  const { own, ticket, clients } = vault.get(keysHandle) as ServerKeys;
  const refusal = admitTicket(vault, ticket, { ...presented, profile: htx.profile });
  if (refusal !== null) return { refusal };
  acceptHtx(vault, connectionHandle(link), { ...htx, own }, clients);
  return { ticket: digestOfTicket(presented.ticket) };
});

/**
 * Admits a signed ticket at a carrier. It also returns the client that has signed the ticket, and the server's first
 * bytes.
 */
export const admitSigned = defineAct(
  'tunnel/admit-signed',
  ({ link, htx, server, ...given }: Caller & { readonly server: NodeId }, vault): Admission => {
    const presented = { ...given, profile: htx.profile };
    const verify = () => verifySigned(vault, server, given.ticket, presented);
    const admitted = admitBy(vault, vault.get(keysHandle) as KeyPair, presented, verify);
    if (typeof admitted === 'string') return { refusal: admitted };
    const { client, proof: clientKey } = admitted;
    const own = freshPair(vault);
    acceptHtx(vault, connectionHandle(link), { ...htx, own }, [clientKey]);
    const answer = signedAnswer(vault, { client, server }, clientKey, own.publicKey);
    return { ticket: digestOfTicket(given.ticket), client, answer };
  },
);

export type Admission =
  | { readonly refusal: string }
  | { readonly ticket: string }
  | { readonly ticket: string; readonly client: NodeId; readonly answer: Uint8Array };

/** Moves the content of data into entries of its own. Undefined if a record is malformed. */
function recordsIn(vault: ActContext, link: number, data: readonly Uint8Array[]): TunnelRecord[] | undefined {
  if (data.length === 0) return [];
  const { rest, count } = (vault.get(unreadHandle(link)) as Unread | undefined) ?? { rest: noBytes, count: 0 };
  const read = readRecords(joined(rest.length === 0 ? data : [rest, ...data]));
  if (read === undefined) return undefined;
  vault.put(unreadHandle(link), { rest: read.rest, count: count + read.records.length }, 'memory');
  return read.records.map((record, index) => {
    if (record.type !== 'data') return record;
    const handle = privateHandle(`tunnel/in/${link}/${count + index}`);
    const { content, ...header } = record;
    vault.put(handle, content, 'memory');
    return { ...header, handle, bytes: content.length };
  });
}

function exchangeOf(vault: ActContext, link: number, outcomes: readonly Outcome[]): Exchange {
  const events = outcomes.flatMap((outcome) => outcome.events);
  const data = events.filter((event) => event.type === 'data');
  const records = data.every((event) => event.stream === stream)
    ? recordsIn(
        vault,
        link,
        data.map(({ bytes }) => bytes),
      )
    : undefined;
  const peerKey = events.find((event) => event.type === 'open')?.peerKey;
  const peerWindowBytes = peerKey && narrowerWindowOf(vault, connectionHandle(link));
  const closed =
    events.find((event) => event.type === 'closed')?.reason ??
    outcomes.find(({ refusal }) => refusal !== null)?.refusal;
  return {
    output: chunksOf(joined(outcomes.map(({ bytes }) => bytes))),
    peerKey: peerKey === undefined ? null : toHex(peerKey),
    ...(peerWindowBytes !== undefined && { peerWindowBytes }),
    records: [
      ...(records ?? []),
      ...events.filter(({ type }) => type === 'pong').map(() => ({ type: 'echo' }) as const),
    ],
    failure: closed ?? (records === undefined ? 'malformedRecord' : null),
  };
}

export const dialLink = defineAct(
  'tunnel/dial',
  ({ link, htx }: { readonly link: number; readonly htx: HtxChoice }, vault): Exchange => {
    const { own, serverKey } = vault.get(keysHandle) as ClientKeys;
    return exchangeOf(vault, link, [dialHtx(vault, connectionHandle(link), { ...htx, own }, serverKey)]);
  },
);

type OnLink = { readonly link: number; readonly nowUs: Micros };

/** Begins the handshake when the server has signed a key for it. */
function hearAnswer(vault: ActContext, link: number, calling: Calling, bytes: Uint8Array): Exchange {
  const { ends, own, htx } = calling;
  const heard = concatBytes(calling.heard, bytes);
  if (heard.length < answerBytes) {
    vault.put(callingHandle(link), { ...calling, heard }, 'memory');
    return exchangeOf(vault, link, []);
  }
  vault.forget(callingHandle(link));
  const serverKey = keyInAnswer(vault, ends, own.publicKey, heard);
  if (serverKey === undefined) return { ...exchangeOf(vault, link, []), failure: 'handshakeFailed' };
  return exchangeOf(vault, link, [dialHtx(vault, connectionHandle(link), { ...htx, own }, serverKey)]);
}

export const receiveBytes = defineAct(
  'tunnel/receive',
  ({ link, nowUs, chunks }: OnLink & { chunks: readonly Uint8Array[] }, vault): Exchange => {
    const bytes = bytesOf(chunks);
    const calling = vault.get(callingHandle(link)) as Calling | undefined;
    if (calling !== undefined) return hearAnswer(vault, link, calling, bytes);
    return exchangeOf(vault, link, [driveHtx(vault, connectionHandle(link), nowUs, { type: 'receive', bytes })]);
  },
);

/** A probe is a PING of HTX, so flow control does not hold it back. */
export const sendRecords = defineAct(
  'tunnel/send',
  ({ link, nowUs, records }: OnLink & { records: readonly TunnelRecord[] }, vault) => {
    const wire = records.flatMap((record): WireRecord[] => {
      if (record.type === 'probe' || record.type === 'echo') return [];
      if (record.type !== 'data') return [record];
      const { handle, bytes: _, ...header } = record;
      return [{ ...header, content: bytesIn(vault, { private: handle }) }];
    });
    const handle = connectionHandle(link);
    return exchangeOf(vault, link, [
      ...(wire.length < records.length ? [driveHtx(vault, handle, nowUs, { type: 'ping', token: 0 })] : []),
      ...(wire.length > 0
        ? [driveHtx(vault, handle, nowUs, { type: 'write', stream, bytes: writeRecords(wire) })]
        : []),
    ]);
  },
);

export const dropLink = defineAct('tunnel/drop', ({ link }: { readonly link: number }, vault): null => {
  vault.forget(connectionHandle(link));
  vault.forget(unreadHandle(link));
  if (vault.get(callingHandle(link)) !== undefined) vault.forget(callingHandle(link));
  return null;
});

/** Keeps content until it is acknowledged. */
export const keepContent = defineAct(
  'tunnel/keep',
  (given: { content: Content; bytes: number; handle: Handle }, vault): null => {
    const content = bytesIn(vault, given.content);
    if (content.length !== given.bytes) throw new ActRefused('wrongLength');
    vault.put(given.handle, content, 'memory');
    return null;
  },
);

/** Keeps a carried piece in the vault's memory, and returns its length. */
export const keepPiece = defineAct('tunnel/keep-piece', (given: { content: PrivateRef; handle: Handle }, vault) => {
  const content = bytesIn(vault, given.content);
  if (content.length === 0 || content.length > carriedPieceBytesMax) throw new ActRefused('wrongLength');
  vault.put(given.handle, content, 'memory');
  return content.length;
});

/** For the workloads of scenarios only: a digest tells of its content. */
export const digestContents = defineAct(
  'tunnel/digests',
  ({ contents }: { readonly contents: readonly PrivateRef[] }, vault): string[] =>
    contents.map((content) => digestOf(bytesIn(vault, content))),
);

export const tunnelActs: readonly AnyAct[] = [
  installKeys,
  scenarioKeys,
  ticketForLink,
  admitLink,
  dialLink,
  receiveBytes,
  sendRecords,
  dropLink,
  keepContent,
  digestContents,
  beginCarrying,
  signTicket,
  admitSigned,
  keepPiece,
];
