/** Checks the input of an operation and carries it out, for the HTTP API and for a terminal in the same process. */
import * as Schema from 'effect/Schema';
import type { PeerOperation } from '../../actors/peers/part.ts';
import { present } from '../../kernel/assert.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { truncated } from '../../kernel/text/plain-words.ts';
import type { ProxyStatus } from '../../live/node/proxy/proxy-dialer.ts';
import { addVersion } from '../../platform/model-version.ts';
import { version as orreryVersion } from '../../platform/version.ts';
import { decodeStrictly } from '../../scenario/text/schema-problems.ts';
import type { LooseSchema } from '../../scenario/words.ts';
import { now } from '../learning/cli/privacy/document-files.ts';
import type { ActorCalls } from './actor-calls.ts';
import type { Changes } from './changes.ts';
import type { SeedLinks } from './discovery/seed-links.ts';
import { invitationText, parseInvitation, proofOf } from './invitation.ts';
import { operations } from './operations.ts';
import { OperationRefused } from './refused.ts';
import { timeLimitMsOf, type Call, type Json } from './routes.ts';
import { Transcript } from './transcript.ts';
import { shortName, type Chat, type Line, type NodeStatus, type PeerList } from './views.ts';

/** A running peer: that of `orrery peer start`, or a node of a deployment. */
export interface OperatedPeer {
  readonly calls: ActorCalls;
  /** Where others dial it. */
  readonly address: string;
  readonly proxy: ProxyStatus;
  /** Throws `OperationRefused` for a form of address that it cannot dial. */
  checkAddress(address: string): void;
}

export interface OperatorParts {
  readonly peer: OperatedPeer;
  readonly changes: Changes;
  readonly seeds?: SeedLinks | undefined;
  /** The proxy does not pass through the actor, because its password would reach the journal. */
  readonly setProxy: (url: string | null) => Promise<void>;
}

type Received<Text> = Readonly<{
  chats: readonly Chat[];
  messages: readonly (Omit<Line, 'line' | 'text'> & { text: Text })[];
}>;

/** Peers that keep writing must not hold up one `chat.history` for ever. */
const receivesMax = 4;

/** These operations change nothing that another client sees. */
const quiet = new Set(['chat.receive', 'chat.history']);

const definitionOf = (name: string): PeerOperation =>
  present(
    operations.find((one) => one.name === name),
    `the operation ${name}`,
  );

export class Operator {
  readonly #parts: OperatorParts;
  readonly #transcript = new Transcript();
  #identity: PeerList | undefined;

  constructor(parts: OperatorParts) {
    this.#parts = parts;
  }

  readonly call: Call = async (name, input = {}, signal = undefined) => {
    const definition = definitionOf(name);
    const result = await this.#run(name, await this.#withFullNames(decodedInput(definition, input)), signal);
    if (definition.readOnly !== true && !quiet.has(name)) this.#parts.changes.note();
    const asJson = (value: unknown): unknown =>
      value instanceof Uint8Array ? Buffer.from(value).toString('base64') : value;
    return Object.fromEntries(Object.entries(result).map(([field, value]) => [field, asJson(value)])) as never;
  };

  async #run(name: string, input: ValueMap, signal: AbortSignal | undefined): Promise<object> {
    if (typeof input['address'] === 'string') this.#parts.peer.checkAddress(input['address']);
    switch (name) {
      case 'node.status':
        return this.#status(await this.#parts.changes.after(input['after'] as number | undefined, signal));
      case 'proxy.set':
        await this.#parts.setProxy(input['url'] as string | null);
        return this.#parts.peer.proxy;
      case 'proxy.get':
        return this.#parts.peer.proxy;
      case 'model.get': {
        const model = await this.#ask<{ safetensors: Uint8Array }>(name, input, signal);
        return { ...model, safetensors: addVersion(model.safetensors) };
      }
      case 'dataset.distribute':
        // The role cannot use its own clock, which begins in 1970 in a simulation.
        return this.#ask(name, 'csv' in input ? { consentDate: now(), ...input } : input, signal);
      case 'peers.list':
        return this.#list(signal);
      case 'keyExchange.start':
        return this.#exchangeKeys(await this.#withoutInvitation(input), signal);
      case 'chat.send':
        return this.#send(input as { chat: string; text: string });
      case 'chat.receive':
        return this.#receive(input);
      case 'chat.history':
        await this.#drain();
        return this.#transcript.after((input['after'] as number | undefined) ?? 0);
      case 'chat.close':
        return this.#close(input['chat'] as string);
      default:
        return this.#ask(name, input, signal);
    }
  }

  async #ask<Result = ValueMap>(name: string, input: ValueMap, signal?: AbortSignal): Promise<Result> {
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), timeLimitMsOf(name)).unref();
    const ended = signal === undefined ? late.signal : AbortSignal.any([signal, late.signal]);
    try {
      return (await this.#parts.peer.calls.operate(
        name,
        input,
        definitionOf(name).privateFields ?? [],
        ended,
      )) as Result;
    } finally {
      clearTimeout(timer);
    }
  }

  async #readIdentity(): Promise<PeerList> {
    return (this.#identity ??= await this.#ask<PeerList>('peers.list', {}));
  }

  async #status(version: number): Promise<NodeStatus> {
    const { key, fingerprint } = await this.#readIdentity();
    return {
      invitation: invitationText({ address: this.#parts.peer.address, key }),
      key,
      fingerprint,
      version,
      orrery: orreryVersion(),
      ...this.#parts.seeds?.status,
    };
  }

  /** The role never sees the connections and frames that were refused before it. */
  async #list(signal: AbortSignal | undefined): Promise<PeerList> {
    const list = await this.#ask<PeerList>('peers.list', {}, signal);
    return { ...list, refused: { ...list.refused, ...this.#parts.peer.calls.refused } };
  }

  /** Terminal and page shorten the name of a peer that goes by its fingerprint, and people type what they see. */
  async #withFullNames(input: ValueMap): Promise<ValueMap> {
    const { peer, peers } = input as { peer?: string; peers?: readonly string[] };
    if (![peer ?? '', ...(peers ?? [])].some((name) => /^[\da-f]{16}$/u.test(name))) return input;
    const names = (await this.#ask<PeerList>('peers.list', {})).peers.map(({ name }) => name);
    const full = (short: string): string => {
      const meant = names.filter((name) => shortName(name) === short);
      return meant.length === 1 ? meant[0]! : short;
    };
    return { ...input, ...(peer && { peer: full(peer) }), ...(peers && { peers: peers.map(full) }) };
  }

  /** A mistyped key must not stay as a contact, where it would also hold the name. */
  async #exchangeKeys(input: ValueMap, signal: AbortSignal | undefined): Promise<object> {
    const key = input['key'] as string | undefined;
    const isNew =
      key !== undefined && (await this.#ask<PeerList>('peers.list', {})).peers.every((one) => one.key !== key);
    try {
      return await this.#ask('keyExchange.start', input, signal);
    } catch (error) {
      if (isNew && error instanceof OperationRefused && error.reason === 'wrongKey') {
        await this.#ask('peers.remove', { peer: key });
      }
      throw error;
    }
  }

  /** The actor gets only a proof of the invitation's secret, because its inputs reach the journal. */
  async #withoutInvitation({ invitation, ...input }: ValueMap): Promise<ValueMap> {
    if (invitation === undefined) return input;
    if ('key' in input || 'address' in input) {
      throw new OperationRefused('invalid', 'give either an invitation, or an address and a key');
    }
    const { address, key, secret } = parseInvitation(invitation as string);
    this.#parts.peer.checkAddress(address);
    if (secret === undefined) return { ...input, address, key };
    const own = await this.#readIdentity();
    return { ...input, address, key, proof: proofOf(secret, own.key) };
  }

  async #send(input: { chat: string; text: string }): Promise<object> {
    const result = await this.#ask<{ number: number }>('chat.send', input);
    this.#transcript.add({ ...input, from: null, number: result.number });
    return result;
  }

  async #receive(input: ValueMap): Promise<Received<string>> {
    const { chats, messages: raw } = await this.#ask<Received<Uint8Array | null>>('chat.receive', input);
    const messages = raw.map((message) => ({ ...message, text: Buffer.from(message.text ?? []).toString() }));
    for (const message of messages) this.#transcript.add(message);
    this.#transcript.update(
      input['chat'] === undefined ? chats : (await this.#ask<Received<never>>('chat.receive', { after: 0 })).chats,
    );
    return { chats, messages };
  }

  /** The role erases a message from its vault at the next receive, so this asks until there is none. */
  async #drain(): Promise<void> {
    for (let count = 0; count < receivesMax; count += 1) if ((await this.#receive({})).messages.length === 0) return;
    this.#parts.changes.note();
  }

  async #close(chat: string): Promise<object> {
    try {
      const result = await this.#ask('chat.close', { chat });
      this.#transcript.erase(chat);
      return result;
    } catch (error) {
      // If the other end has closed the chat, only the transcript may be left.
      const { chats } = await this.#ask<Received<never>>('chat.receive', { after: 0 });
      if (chats.some((one) => one.chat === chat) || !this.#transcript.erase(chat)) throw error;
      return { undelivered: 0 };
    }
  }
}

/** The message quotes no value of a private field. */
function decodedInput({ input: schema, privateFields = [] }: PeerOperation, input: Json): ValueMap {
  const isObject = typeof input === 'object' && input !== null && !Array.isArray(input);
  if (!isObject) throw new OperationRefused('invalid', 'the input must be a JSON object');
  const fields = Object.keys(schema.fields);
  const unknown = Object.keys(input).find((field) => !fields.includes(field));
  if (unknown !== undefined) {
    throw new OperationRefused(
      'invalid',
      `unknown field "${truncated(unknown, 40)}": this operation takes ${fields.join(', ') || 'none'}`,
    );
  }
  const decoded = decodeStrictly(Schema.toCodecJson(schema) as unknown as LooseSchema, input);
  if (decoded.kind === 'decoded') return decoded.value as ValueMap;
  const problems = decoded.problems.slice(0, 3).map(({ path, message }) => {
    const isHidden = privateFields.includes(String(path[0])) && String(path[0]) in input;
    return `${path.join('.')}: ${isHidden ? 'is not text, or is too long' : truncated(message, 200)}`;
  });
  throw new OperationRefused('invalid', problems.join('; '));
}
