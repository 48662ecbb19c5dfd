/**
 * What a live phone needs of a short-range radio. beacon-radio.ts is the one driver; one for Bluetooth would implement
 * this too.
 */
import type { NodeId } from '../../kernel/ids.ts';

export interface Radio {
  /** Multiaddrs under which neighbours reach it. */
  readonly addresses: readonly string[];
  /** The neighbours whose links are up. */
  readonly linked: readonly NodeId[];
  /** The most bytes of one frame. */
  readonly frameBytesMax: number;
  /** Starts to look for neighbours. There are no events before. */
  begin(): void;
  /** Returns false if there is no link. The frame may be lost, or overtake others. */
  send(neighbour: NodeId, frame: Uint8Array): boolean;
  /** Ends a link. It comes up again while the neighbour is in reach. */
  disconnect(neighbour: NodeId): void;
  /** While it is off, it sends and hears nothing. */
  turn(isOn: boolean): void;
  /** With `closed`, the neighbours are told. */
  close(how: 'closed' | 'aborted'): Promise<void>;
}

export interface RadioEvents {
  /** The frame is that neighbour's own, and comes once at most. */
  received(neighbour: NodeId, frame: Uint8Array): void;
  linkUp(neighbour: NodeId): void;
  linkDown(neighbour: NodeId, reason: string): void;
  /** Is called when the radio has dropped something that it heard. */
  dropped(reason: string): void;
}
