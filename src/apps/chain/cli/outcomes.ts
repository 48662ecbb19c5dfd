/** How a verb of `orrery chain` ends: with a result in words and in JSON, or with a named failure. */
import type { ValueMap } from '../../../kernel/codec.ts';
import { printableJson } from '../../../kernel/text/plain-words.ts';
import { jsonOf } from '../../../platform/json-value.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import type { Terminal } from '../../../terminal/terminal.ts';

export interface Shown {
  readonly json: ValueMap;
  readonly lines: readonly string[];
  readonly exitCode?: number;
}

const codes = {
  /** The chain refused, or does not have what was asked for. */
  declined: exitCodes.fail,
  /** A proof, a certificate or a checkpoint does not hold. */
  notVerified: exitCodes.fail,
  /** No node gave an answer, though one may later. */
  unavailable: exitCodes.stalled,
  /** A transaction was sent, and is not known to be final. */
  pending: exitCodes.stalled,
} as const;

export class ChainFailed extends Error {
  override readonly name = 'ChainFailed';
  readonly kind: keyof typeof codes;
  /** One word, for scripts. */
  readonly reason: string;
  readonly facts: ValueMap;

  constructor(kind: keyof typeof codes, reason: string, message: string, facts: ValueMap = {}) {
    super(message);
    this.kind = kind;
    this.reason = reason;
    this.facts = facts;
  }
}

/** Catches the failure of a reading that only adds detail to a result. */
export function ignoreChainFailure(error: unknown): undefined {
  if (!(error instanceof ChainFailed)) throw error;
}

const closers = new WeakMap<Terminal, (() => Promise<void>)[]>();

/** Has a connection closed when the command ends or is interrupted, because it would keep the process alive. */
export function closeAfterVerb(terminal: Terminal, close: () => Promise<void>): void {
  if (!closers.has(terminal)) {
    closers.set(terminal, []);
    terminal.interrupted.addEventListener('abort', () => void closeConnections(terminal), { once: true });
  }
  closers.get(terminal)!.push(close);
}

export async function closeConnections(terminal: Terminal): Promise<void> {
  await Promise.all((closers.get(terminal) ?? []).splice(0).map((close) => close()));
}

/**
 * Prints the outcome of a verb, and returns its exit code. A `CommandRefused` passes through to the command line's own
 * handling.
 */
export async function show(verb: () => Shown | Promise<Shown>, asJson: boolean, terminal: Terminal): Promise<number> {
  try {
    const { json, lines, exitCode = exitCodes.pass } = await verb();
    for (const line of asJson ? [printableJson(jsonOf(json))] : lines) terminal.result(line);
    return exitCode;
  } catch (error) {
    if (!(error instanceof ChainFailed)) throw error;
    const { kind, reason, message, facts } = error;
    terminal.words(`orrery: ${message}`);
    if (asJson) terminal.result(printableJson(jsonOf({ error: kind, reason, message, ...facts })));
    return terminal.interrupted.aborted ? exitCodes.interrupted : codes[kind];
  } finally {
    await closeConnections(terminal);
  }
}
