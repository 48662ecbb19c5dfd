/**
 * One chat in a terminal, from the invitation to its close. Typed lines never go to another chat than the one
 * announced.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { counted, printable } from '../../../kernel/text/plain-words.ts';
import { shellWord } from '../../../platform/user-shell.ts';
import { interruption } from '../../../terminal/interruption.ts';
import { knowsSecret, newSecret, withSecret } from '../invitation.ts';
import { OperationRefused } from '../refused.ts';
import type { Call } from '../routes.ts';
import {
  handshakeWords,
  membersOf,
  modeWords,
  shortName,
  type Chat,
  type History,
  type Line,
  type NodeStatus,
  type PeerList,
} from '../views.ts';

export interface ChatOutput {
  readonly message: (line: string) => void;
  readonly notice: (line: string) => void;
}

const help = [
  '/who                        shows the fingerprints',
  '/name [PEER] NAME           keeps a member as a contact of this name',
  '/accept FINGERPRINT [NAME]  makes a stranger a contact, but not a member of a running chat',
  '/resume [CHAT]              continues a chat that is still open',
  '/quit                       closes and erases the chat',
  '//                          sends a slash',
];

/** The words of a command. A fingerprint is one word, also with the spaces that it is shown with. */
const wordsOf = (line: string): string[] => line.match(/(?:[\da-f]{4} ){7}[\da-f]{4}|\S+/giu) ?? [];

const departureWords: Readonly<Record<string, string>> = {
  left: 'has left',
  refused: 'has refused the chat: it has too many, or its mode is another',
  lost: 'has lost the chat, or has been unreachable for too long',
};

/** Piped input waits while this many messages are undelivered. */
const unsentMax = 16;

/** Keys cost nothing, so strangers could otherwise fill the screen and the memory. */
export const strangersToldMax = 20;

/** How long leaving waits for members that do not answer. */
const graceMs = 5_000;

/** These pauses keep reading and sending within the rate limit of the API. */
const pauseMs = { reading: 50, sending: 10 };

/**
 * Every line begins with its sender, so that a peer's text can pass neither for a notice nor for another member's text.
 */
export function messageLines(from: string, text: string): string[] {
  return text.split(/\r?\n/u).map((line) => printable(`${shortName(from)}> ${line.replaceAll('\t', '  ')}`));
}

export class Conversation {
  readonly #call: Call;
  readonly #output: ChatOutput;
  readonly #ended = new AbortController();
  /** The last notice on each subject. */
  readonly #told = new Map<string, string>();
  /** The keys of the strangers that were announced. */
  readonly #strangers = new Set<string>();
  /** `/resume` changes nothing in the node, so it must end the wait for a change itself. */
  readonly #resumed = Promise.withResolvers<undefined>();
  #refreshed = Promise.withResolvers<void>();
  /** The chats that existed at the start. */
  #older: ReadonlySet<string> = new Set();
  #id: string | undefined;
  #chat: Chat | undefined;
  /** The members that have a session with this node. */
  #connected: string[] = [];
  #lastLine = 0;
  #lastSent = 0;
  /** Typed messages that the node has not taken. */
  #untaken = 0;
  /** The secret of the printed invitation, until a caller has used it. */
  #secret: string | undefined;
  /** The fingerprint of that caller. */
  #guest: string | undefined;

  constructor(call: Call, output: ChatOutput) {
    this.#call = call;
    this.#output = output;
  }

  /** Ends with the input, the chat or the signal. Throws `OperationRefused`, also if messages were not delivered. */
  async run(peers: readonly string[], typed: AsyncIterable<string>, interrupted: AbortSignal): Promise<void> {
    const talk = async (): Promise<void> => {
      await this.#begin(peers);
      await Promise.race([this.#follow(), this.#type(typed)]);
    };
    await Promise.race([talk(), interruption(interrupted)]).finally(() => this.#ended.abort());
    if (this.#id === undefined) return;
    const { undelivered } = await this.#call<{ undelivered: number }>('chat.close', { chat: this.#id }).catch(
      (error: unknown) => {
        if (error instanceof OperationRefused && error.kind === 'declined') return { undelivered: 0 }; // The page has closed it.
        throw error;
      },
    );
    this.#notice('The keys and messages of this chat are erased.');
    // The node may stop next. A session keeps the order, so a member that answers a ping has also received the close.
    const ping = (peer: string): Promise<unknown> => this.#call('peers.ping', { peer }, AbortSignal.timeout(graceMs));
    if (this.#chat?.state === 'open') await Promise.allSettled(this.#connected.map(ping));
    const unconfirmed = this.#chat?.members.some(({ state }) => state === 'joined')
      ? undelivered
      : this.#outstanding(Math.max);
    const lost = unconfirmed + this.#untaken;
    if (lost > 0) throw new OperationRefused('declined', `${counted(lost, 'message')} may not have been delivered`);
  }

  #notice(text: string): void {
    this.#output.notice(printable(`* ${text}`));
  }

  #tell(subject: string, text: string): void {
    if (this.#told.get(subject) !== text) this.#notice(text);
    this.#told.set(subject, text);
  }

  async #begin(targets: readonly string[]): Promise<void> {
    const { invitation, fingerprint } = await this.#call<NodeStatus>('node.status');
    this.#notice(`Your fingerprint: ${fingerprint}`);
    const { chats } = await this.#call<History>('chat.history');
    this.#older = new Set(chats.map(({ chat }) => chat));
    if (targets.length === 0) {
      this.#announceStrangers(await this.#call<PeerList>('peers.list'));
      this.#secret = newSecret();
      this.#notice('Waiting. This invitation admits one peer, so send it in private. The other person runs:');
      this.#output.notice(`  orrery chat ${shellWord(withSecret(invitation, this.#secret))}`);
      for (const chat of chats.filter(isOpen)) {
        this.#notice(`A chat with ${membersOf(chat)} is still open: /resume ${chat.chat}`);
      }
      return;
    }
    const peers: string[] = [];
    for (const target of targets) peers.push(/[:#]/u.test(target) ? await this.#dial(target) : target);
    this.#id = (await this.#call<{ chat: string }>('chat.start', { peers })).chat;
    void this.#reach(peers.filter((peer) => targets.includes(peer)));
  }

  /** Returns the name of the peer. */
  async #dial(invitation: string): Promise<string> {
    const { peer, status } = await this.#call<{ peer: string; status: string }>(
      'keyExchange.start',
      { invitation },
      this.#ended.signal,
    );
    if (status === 'awaitingAcceptance') this.#notice(`Reached ${shortName(peer)}, which has yet to accept you.`);
    return peer;
  }

  /** A chat dials again and again in silence, so a ping finds out why a member cannot be reached. */
  async #reach(peers: readonly string[]): Promise<void> {
    const { signal } = this.#ended;
    for (const peer of peers) {
      if (signal.aborted) return;
      await this.#call('peers.ping', { peer }, signal).catch(({ message }: Error) => {
        if (!signal.aborted && message.endsWith('(error 1005)')) this.#notice(message); // Any other error is an answer.
      });
    }
  }

  async #resume(id: string | undefined): Promise<void> {
    const chats = (await this.#call<History>('chat.history')).chats.filter(
      (one) => isOpen(one) && one.chat === (id ?? one.chat),
    );
    if (this.#id !== undefined) return this.#notice('You are in a chat already.');
    if (chats.length !== 1) {
      return this.#notice(chats.length === 0 ? 'No such chat is open.' : 'Several chats are open: /resume CHAT');
    }
    this.#id = chats[0]!.chat;
    this.#resumed.resolve(undefined);
    void this.#reach(chats[0]!.members.filter(isPresent).map(({ peer }) => peer));
  }

  async #name(peer: string | undefined, name: string): Promise<void> {
    const members = (this.#chat?.members ?? []).filter(
      (one) => peer === undefined || shortName(one.peer) === shortName(peer),
    );
    if (members.length !== 1) return this.#notice('Name one of the members that /who shows: /name PEER NAME');
    await this.#call('keyExchange.accept', { peer: members[0]!.peer, name });
    this.#notice(`${shortName(members[0]!.peer)} is now your contact ${name}.`);
  }

  async #follow(): Promise<void> {
    const { signal } = this.#ended;
    for (let after: number | undefined; !signal.aborted; await delay(pauseMs.reading)) {
      const changed: Promise<NodeStatus> = this.#call('node.status', after === undefined ? {} : { after }, signal);
      after = (await (this.#chat === undefined ? Promise.race([changed, this.#resumed.promise]) : changed))?.version;
      const { chats, lines } = await this.#call<History>('chat.history', { after: this.#lastLine }, signal);
      // The list is read last, so that it has the proof of a guest whose chat has begun.
      const list = await this.#call<PeerList>('peers.list', {}, signal);
      if (signal.aborted) return;
      if (this.#id === undefined) await this.#acceptGuest(list);
      // An older chat is taken up only if a peer has written in it; its other end may be gone.
      const isActive = ({ chat, state }: Chat): boolean =>
        !this.#older.has(chat) || (state === 'open' && lines.some((line) => line.chat === chat && line.from !== null));
      this.#id ??= chats.find(isActive)?.chat;
      this.#announceStrangers(list);
      if (this.#id === undefined) continue;
      const chat = chats.find((one) => one.chat === this.#id);
      if (chat !== undefined) this.#show(chat, lines, list);
      if (chat?.state !== 'open') return this.#notice('The chat has ended.');
      for (const other of chats.filter((one) => one !== chat && !this.#older.has(one.chat))) {
        this.#tell(other.chat, `Another chat with ${membersOf(other)} is waiting: "orrery peer page" shows all chats.`);
      }
      this.#refreshed.resolve();
      this.#refreshed = Promise.withResolvers();
    }
  }

  /** Accepts the first caller that knows the secret. It may be a contact already. */
  async #acceptGuest({ requests, peers }: PeerList): Promise<void> {
    const secret = this.#secret;
    if (secret === undefined) return;
    const guest = [...peers, ...requests].find((caller) => knowsSecret(caller, secret));
    if (guest === undefined) return;
    this.#secret = undefined;
    this.#guest = guest.fingerprint;
    await this.#accept(guest.key);
  }

  #announceStrangers({ requests }: PeerList): void {
    for (const { key, fingerprint } of requests) {
      if (this.#strangers.has(key) || fingerprint === this.#guest) continue;
      if (this.#strangers.size < strangersToldMax) {
        this.#strangers.add(key);
        const accept = `/accept ${fingerprint.replaceAll(' ', '')}`;
        this.#notice(`A stranger asks to connect. Compare its fingerprint by phone or in person, and type: ${accept}`);
      } else this.#tell('strangers', 'More strangers ask to connect: "orrery peer list" shows them.');
    }
  }

  async #accept(peer: string, name?: string): Promise<void> {
    const { fingerprint } = await this.#call<{ fingerprint: string }>('keyExchange.accept', {
      peer,
      ...(name && { name }),
    });
    this.#notice(`Accepted the peer with the fingerprint ${fingerprint}`);
  }

  #show(chat: Chat, lines: readonly Line[], { peers }: PeerList): void {
    this.#chat = chat;
    this.#connected = [];
    this.#tell(
      'chat',
      `Chat with ${membersOf(chat)}, mode ${chat.mode}. ${modeWords[chat.mode]} /help lists the commands.`,
    );
    for (const { peer, fingerprint, state } of chat.members) {
      const name = shortName(peer);
      const { status, handshake } = peers.find((one) => one.name === peer) ?? {};
      if (status === 'connected') this.#connected.push(peer);
      this.#tell(`fingerprint ${peer}`, `Compare by phone or in person. ${name} has the fingerprint ${fingerprint}`);
      if (handshake === 'compatible') this.#tell('handshake', handshakeWords.compatible);
      if (state === 'invited') this.#tell(`state ${peer}`, `Waiting for ${name} to join.`);
      if (state === 'joined') {
        this.#tell(`state ${peer}`, `${name} is ${status === 'connected' ? 'here' : 'offline; messages wait'}.`);
      }
    }
    for (const { line, from, text } of lines.filter((one) => one.chat === chat.chat)) {
      if (from !== null) for (const shown of messageLines(from, text)) this.#output.message(shown);
      this.#lastLine = line;
    }
    for (const { peer, state } of chat.members.filter((member) => !isPresent(member))) {
      this.#tell(`state ${peer}`, `${shortName(peer)} ${departureWords[state]}.`);
    }
  }

  /**
   * The number of sent messages that the slowest (`Math.min`) or the fastest (`Math.max`) of the members has not
   * acknowledged.
   */
  #outstanding(pick: typeof Math.min, members: Chat['members'] = this.#chat?.members ?? []): number {
    return members.length === 0
      ? 0
      : Math.max(0, this.#lastSent - pick(...members.map(({ acknowledged }) => acknowledged)));
  }

  /** Commands take effect at once. Messages wait for the chat, and the end of the input waits for their delivery. */
  async #type(typed: AsyncIterable<string>): Promise<void> {
    let sending = Promise.resolve();
    for await (const line of typed) {
      if (line.trim() === '/quit') {
        return Promise.race([sending.then(() => this.#drained()), delay(graceMs, undefined, { ref: false })]);
      }
      if (/^\/(?!\/)/u.test(line)) await this.#obey(wordsOf(line)).catch((error: Error) => this.#notice(error.message));
      else if (line.trim() !== '') {
        const isEarly = this.#id === undefined;
        if (isEarly) {
          this.#tell('early', 'No chat has begun. What you type goes only to the peer with your invitation.');
        }
        this.#untaken += 1;
        sending = sending.then(() => this.#send(line.replace(/^\//u, ''), { isEarly }));
      }
    }
    await sending;
    await this.#drained();
  }

  async #drained(): Promise<void> {
    while (this.#outstanding(Math.min, this.#chat?.members.filter(isPresent)) > 0) await this.#refreshed.promise;
  }

  /** `isEarly` says that the text was typed before the chat began, and so without knowing its members. */
  async #send(text: string, { isEarly }: { readonly isEarly: boolean }): Promise<void> {
    if (this.#chat === undefined) await this.#refreshed.promise;
    if (isEarly && this.#chat!.members.some(({ fingerprint }) => fingerprint !== this.#guest)) {
      return this.#tell(
        'early',
        'Not sent: what you typed before this chat was only for the peer with your invitation.',
      );
    }
    while (this.#outstanding(Math.max) >= unsentMax) await this.#refreshed.promise;
    try {
      this.#lastSent = (
        await this.#call<{ number: number }>('chat.send', { chat: this.#id, text }, this.#ended.signal)
      ).number;
      this.#untaken -= 1;
    } catch (error) {
      if (!this.#ended.signal.aborted) this.#notice(`Not sent: ${(error as Error).message}`);
      if ((error as Error).message.endsWith('(chatClosed)')) await interruption(this.#ended.signal); // `#follow` tells why, and ends.
    }
    await delay(pauseMs.sending);
  }

  async #obey([command, peer, name]: readonly string[]): Promise<void> {
    if (command === '/accept' && peer !== undefined) return this.#accept(peer, name);
    if (command === '/name' && peer !== undefined) {
      return name === undefined ? this.#name(undefined, peer) : this.#name(peer, name);
    }
    if (command === '/resume') return this.#resume(peer);
    if (command !== '/who') return help.forEach((line) => this.#notice(line));
    if (this.#chat === undefined) return this.#notice('No peer has called yet.');
    for (const member of this.#chat.members) this.#notice(`${member.peer} (${member.state}): ${member.fingerprint}`);
  }
}

const isOpen = ({ state }: Chat): boolean => state === 'open';
const isPresent = ({ state }: Chat['members'][number]): boolean => state === 'invited' || state === 'joined';
