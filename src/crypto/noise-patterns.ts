/**
 * The handshake patterns of the Noise Protocol Framework (Perrin, revision 34, §7.4 and §7.5), with their payload
 * security (§7.7).
 */

export const patternNames = ['XX', 'XK', 'IK', 'X'] as const;
export type PatternName = (typeof patternNames)[number];
export type Token = 'e' | 's' | 'ee' | 'es' | 'se' | 'ss';

export type PayloadSecurity = {
  /**
   * 0: no authentication. 1: can be forged with the recipient's static key. 2: resists that key-compromise
   * impersonation.
   */
  readonly source: number;
  /**
   * 0: in the clear. 1: encrypted to an unknown recipient. 2: to a known one, but replayable and without forward
   * secrecy. 3: weak forward secrecy. 4: weak only if the sender's static key has leaked. 5: strong forward secrecy.
   */
  readonly destination: number;
};

export type MessagePattern = PayloadSecurity & { readonly tokens: readonly Token[] };

export interface Pattern {
  /** Whether the initiator must know the responder's static key. */
  readonly knowsResponder: boolean;
  /** The initiator sends the first, then they alternate. */
  readonly messages: readonly MessagePattern[];
  /** The security of what each side sends right after the handshake. Null if the responder must not send. */
  readonly transport: { readonly initiator: PayloadSecurity; readonly responder: PayloadSecurity | null };
}

const strongest: PayloadSecurity = { source: 2, destination: 5 };

export const patterns: Readonly<Record<PatternName, Pattern>> = {
  XX: {
    knowsResponder: false,
    messages: [
      { tokens: ['e'], source: 0, destination: 0 },
      { tokens: ['e', 'ee', 's', 'es'], source: 2, destination: 1 },
      { tokens: ['s', 'se'], source: 2, destination: 5 },
    ],
    transport: { initiator: strongest, responder: strongest },
  },
  XK: {
    knowsResponder: true,
    messages: [
      { tokens: ['e', 'es'], source: 0, destination: 2 },
      { tokens: ['e', 'ee'], source: 2, destination: 1 },
      { tokens: ['s', 'se'], source: 2, destination: 5 },
    ],
    transport: { initiator: strongest, responder: strongest },
  },
  IK: {
    knowsResponder: true,
    messages: [
      { tokens: ['e', 'es', 's', 'ss'], source: 1, destination: 2 },
      { tokens: ['e', 'ee', 'se'], source: 2, destination: 4 },
    ],
    transport: { initiator: strongest, responder: { source: 2, destination: 4 } },
  },
  X: {
    knowsResponder: true,
    messages: [{ tokens: ['e', 'es', 's', 'ss'], source: 1, destination: 2 }],
    transport: { initiator: { source: 1, destination: 2 }, responder: null },
  },
};
