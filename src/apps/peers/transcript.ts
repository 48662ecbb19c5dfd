/**
 * The latest messages of each chat, in memory only. The role hands out a message once, and keeps no sent ones; the
 * transcript lets several pages and terminals show the same conversation.
 */
import type { Chat, History, Line } from './views.ts';

export const transcriptLimits = { linesPerChat: 500, endedChats: 16 } as const;

export class Transcript {
  readonly #chats = new Map<string, Chat>();
  readonly #lines = new Map<string, Line[]>();
  #count = 0;

  add({ chat, from, number, text }: Omit<Line, 'line'>): void {
    const lines = this.#lines.get(chat) ?? [];
    // `chat.receive` with `after` shows a message again.
    if (lines.some((line) => line.from === from && line.number === number)) return;
    this.#count += 1;
    this.#lines.set(
      chat,
      [...lines, { line: this.#count, chat, from, number, text }].slice(-transcriptLimits.linesPerChat),
    );
  }

  /**
   * Takes the role's list of all chats. One that the other end closed stays readable until the owner closes it, too.
   */
  update(chats: readonly Chat[]): void {
    for (const chat of chats) this.#chats.set(chat.chat, chat);
    const ended = [...this.#chats.values()].filter(({ chat }) => !chats.some((one) => one.chat === chat));
    for (const chat of ended) this.#chats.set(chat.chat, { ...chat, state: 'closed' });
    for (const { chat } of ended.slice(0, -transcriptLimits.endedChats)) this.erase(chat);
    for (const chat of this.#lines.keys()) if (!this.#chats.has(chat)) this.erase(chat);
  }

  /** Returns whether the chat was known. */
  erase(chat: string): boolean {
    this.#lines.delete(chat);
    return this.#chats.delete(chat);
  }

  after(known: number): History {
    const firstLine = (chat: string): number => this.#lines.get(chat)?.[0]?.line ?? this.#count + 1;
    return {
      chats: [...this.#chats.values()].map((chat) => ({ ...chat, firstLine: firstLine(chat.chat) })),
      lines: [...this.#lines.values()]
        .flat()
        .filter(({ line }) => line > known)
        .sort((a, b) => a.line - b.line),
    };
  }
}
