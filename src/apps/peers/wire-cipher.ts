/**
 * The session cipher `compatible` on live nodes: it translates messages to and from the JSON of the go-p2p network,
 * around the encryption that all worlds share. A message that has no type there travels whole, under the type `orrery`.
 */
import { ActRefused, type SessionCipher } from '../../crypto/acts.ts';
import { decodeMessage } from '../../host/frames.ts';
import { encode, type ValueMap } from '../../kernel/codec.ts';
import type { Message } from '../../kernel/contract.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { limits } from '../../kernel/limits.ts';
import { compatibleCipher, type CompatibleSession } from '../../protocols/peers/handshake/compatible.ts';
import { idOf } from '../../protocols/peers/handshake/identity.ts';
import { errorCodes, lineOf, logLinesMax, minersMax, ownMiner } from '../../protocols/peers/requests/messages.ts';
import { closeCodes } from '../../protocols/peers/sessions/messages.ts';
import {
  base64,
  bytesOf,
  countOf,
  objectOf,
  parseObject,
  reasonOf,
  textOf,
  zeroTime,
  type JsonObject,
} from './wire-json.ts';

/** A request of this node: its UUID on the wire, and the role's id for it. */
type Asked = { readonly uuid: string; readonly id: string; readonly kind: string };

type JsonSession = CompatibleSession & {
  readonly asked?: readonly Asked[];
  /**
   * The ids of the latest messages, which reveal duplicates; with `sentAt` for a ping, whose pong must name the id,
   * and `isSwitch` for a start or stop.
   */
  readonly heard?: readonly (readonly [id: string, sentAt: number | null, isSwitch: boolean])[];
  /** The miner that the peer last started, or listed alone. That network's workers choose the names. */
  readonly miner?: string;
};

const rememberedMax = 256;
const idLengthMax = 64;
/** Leaves room in a frame for nonce, tag and the session's name. */
const jsonBytesMax = limits.frameBytesMax - 1_024;
const ownType = 'orrery';

interface Translation {
  readonly kind: string;
  readonly type: string;
  readonly is?: 'request' | 'reply';
  readonly write: (message: Message, session: JsonSession) => JsonObject;
  readonly read: (payload: JsonObject, asked?: Asked) => ValueMap;
}

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const codeOf = (value: unknown, codes: Readonly<Record<string, number>>): number | undefined =>
  Object.values(codes).find((code) => code === value);
const readNumber = ({ sentAt }: JsonObject): ValueMap => ({ number: countOf(sentAt) });
const readMiner = (name: unknown): ValueMap => (textOf(name) === '' ? {} : { miner: lineOf(textOf(name)) });
const writeMiner = ({ miner }: Message, session: JsonSession): JsonObject => ({
  minerName: miner ?? session.miner ?? ownMiner,
});
const namesOf = (miners: unknown): string[] =>
  listOf(miners)
    .slice(0, minersMax)
    .map((miner) => lineOf(textOf(objectOf(miner)['name'])));

/** Later versions of go-p2p number their errors from 0. */
const laterErrors = ['unknown', 'notFound', 'failed', 'failed', 'failed', 'invalid', 'unauthorized'] as const;
const errorCodeOf = (code: unknown): number =>
  codeOf(code, errorCodes) ?? errorCodes[laterErrors[countOf(code)] ?? 'unknown'];

const translations: readonly Translation[] = [
  { kind: 'SessionPing', type: 'ping', write: ({ number }) => ({ sentAt: number }), read: readNumber },
  { kind: 'SessionPong', type: 'pong', write: ({ number }) => ({ sentAt: number, receivedAt: 0 }), read: readNumber },
  {
    kind: 'SessionClosed',
    type: 'disconnect',
    write: ({ code, reason }) => ({ code, reason }),
    read: ({ code, reason }) => ({
      code: codeOf(code, closeCodes) ?? closeCodes.normal,
      reason: reasonOf(reason, 'closed'),
    }),
  },
  { kind: 'GetStats', type: 'get_stats', is: 'request', write: () => ({}), read: () => ({}) },
  {
    kind: 'Stats',
    type: 'stats',
    is: 'reply',
    write({ uptimeSeconds: uptime, state, rounds, samples, loss }, { ownKey }) {
      const miner = {
        name: ownMiner,
        type: ownMiner,
        running: state === 'started',
        hashrate: 0,
        shares: rounds,
        uptime,
      };
      const nodeId = idOf(ownKey);
      const miners = state === 'stopped' ? [] : [miner];
      return { nodeId, nodeName: nodeId, miners, uptime, state, rounds, samples, loss };
    },
    read: ({ miners, uptime, state, rounds, samples, loss }) => ({
      ...(state === undefined && { miners: namesOf(miners) }),
      state: textOf(state) || (listOf(miners).length > 0 ? 'started' : 'stopped'),
      uptimeSeconds: countOf(uptime),
      rounds: countOf(rounds),
      samples: countOf(samples),
      loss: Number.isFinite(loss) ? (loss as number) : null,
    }),
  },
  {
    kind: 'GetLogs',
    type: 'get_logs',
    is: 'request',
    write: (message, session) => ({ ...writeMiner(message, session), lines: message['lines'] }),
    read: ({ minerName, lines }) => ({
      ...readMiner(minerName),
      lines: Math.min(countOf(lines) || logLinesMax, logLinesMax),
    }),
  },
  {
    kind: 'Logs',
    type: 'logs',
    is: 'reply',
    write: ({ lines }) => ({ minerName: ownMiner, lines, hasMore: false }),
    read: ({ lines }) => ({
      lines: listOf(lines)
        .slice(-logLinesMax)
        .map((line) => lineOf(textOf(line))),
    }),
  },
  {
    kind: 'StartWork',
    type: 'start_miner',
    is: 'request',
    // A worker needs a configuration or a profile, and prefers the configuration.
    write: ({ miner: minerType = ownMiner, profile, config }) =>
      profile === undefined ? { minerType, config: parseObject(textOf(config)) } : { minerType, profileId: profile },
    read: ({ minerType }) => readMiner(minerType),
  },
  {
    kind: 'StopWork',
    type: 'stop_miner',
    is: 'request',
    write: writeMiner,
    read: ({ minerName }) => readMiner(minerName),
  },
  {
    kind: 'WorkAck',
    type: 'miner_ack',
    is: 'reply',
    write: ({ state }) => ({ success: true, minerName: ownMiner, state }),
    read({ success, error, state }, asked): ValueMap {
      if (success !== true) return { kind: 'RequestError', code: errorCodes.failed, reason: lineOf(textOf(error)) };
      return { state: textOf(state) || (asked?.kind === 'StartWork' ? 'started' : 'stopped') };
    },
  },
  {
    kind: 'RequestError',
    type: 'error',
    is: 'reply',
    write: ({ code, reason }) => ({ code, message: reason }),
    read: ({ code, message }) => ({ code: errorCodeOf(code), reason: lineOf(textOf(message)) }),
  },
];

const remember = <Item>(items: readonly Item[] | undefined, item: Item): Item[] => [
  ...(items ?? []).slice(1 - rememberedMax),
  item,
];

/** Version 4 (RFC 9562 §5.4). */
const uuidOf = (random: Uint8Array): string => toHex(random).replace(/^(.{8})(.{4}).(.{3}).(.{3})/u, '$1-$2-4$3-8$4-');

function replyToOf({ heard }: JsonSession, message: Message): unknown {
  return message.kind === 'SessionPong'
    ? heard?.findLast(([, sentAt]) => sentAt === message['number'])?.[0]
    : message['replyTo'];
}

/** A start or stop that fails is acknowledged without success, and is no `error`. */
function contentOf(state: JsonSession, { type, write }: Translation, message: Message): JsonObject {
  const isFailedSwitch =
    type === 'error' &&
    message['code'] === errorCodes.failed &&
    state.heard?.some(([id, , isSwitch]) => isSwitch && id === message['replyTo']);
  if (isFailedSwitch) return { type: 'miner_ack', payload: { success: false, error: message['reason'] } };
  return { type, payload: write(message, state) };
}

/** The miner that requests without a name mean after this message; empty if the message does not change it. */
function minerNamedBy({ asked }: JsonSession, { type, payload, replyTo }: JsonObject): string {
  const { miners, success, minerName, name } = objectOf(payload);
  if (type === 'stats' && listOf(miners).length === 1) return namesOf(miners)[0]!;
  const hasStarted = success === true && asked?.some(({ uuid, kind }) => uuid === replyTo && kind === 'StartWork');
  return hasStarted ? lineOf(textOf(minerName ?? name)) : '';
}

function plaintextOf(state: JsonSession, { id, type, payload, replyTo }: JsonObject): Uint8Array {
  if (type === ownType) return bytesOf(payload);
  const translation = translations.find((one) => one.type === type);
  if (translation === undefined) throw new ActRefused('unknownKind');
  const { kind, is, read } = translation;
  const asked = state.asked?.find(({ uuid }) => uuid === replyTo);
  const ids = { request: { id: textOf(id) }, reply: { replyTo: asked?.id ?? textOf(replyTo) } };
  return encode({ kind, ...(is && ids[is]), ...read(objectOf(payload), asked) });
}

export const jsonCipher: SessionCipher<JsonSession> = {
  name: compatibleCipher.name,
  seal(state, plaintext, vault) {
    const uuid = uuidOf(vault.random(16));
    const from = idOf(state.ownKey);
    const message = decodeMessage(plaintext) ?? { kind: '' };
    const translation = translations.find(({ kind }) => kind === message.kind);
    const content =
      translation === undefined
        ? { type: ownType, payload: base64(plaintext) }
        : { ...contentOf(state, translation, message), replyTo: replyToOf(state, message) };
    const body = JSON.stringify({ id: uuid, from, to: idOf(state.peerKey), ts: zeroTime, ...content });
    const json = new TextEncoder().encode(JSON.stringify({ body }));
    if (json.length > jsonBytesMax) throw new ActRefused('tooLarge');
    const request = { uuid, id: textOf(message['id']), kind: message.kind };
    const next: JsonSession =
      translation?.is === 'request' ? { ...state, asked: remember(state.asked, request) } : state;
    return compatibleCipher.seal(next, json, vault);
  },
  open(state, sealed, vault) {
    const opened = compatibleCipher.open(state, sealed, vault);
    const message = parseObject(textOf(parseObject(new TextDecoder().decode(opened.plaintext))['body']));
    const id = textOf(message['id']);
    if (id === '' || id.length > idLengthMax) throw new ActRefused('malformed');
    if (state.heard?.some(([known]) => known === id) === true) throw new ActRefused('replayed');
    const sentAt = message['type'] === 'ping' ? countOf(objectOf(message['payload'])['sentAt']) : null;
    const isSwitch = message['type'] === 'start_miner' || message['type'] === 'stop_miner';
    const heard = remember(state.heard, [id, sentAt, isSwitch] as const);
    const miner = minerNamedBy(state, message) || (state.miner ?? ownMiner);
    return { state: { ...(opened.state as JsonSession), heard, miner }, plaintext: plaintextOf(state, message) };
  },
};
