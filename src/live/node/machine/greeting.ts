/**
 * The first parcel in each direction of a local or carried link. It holds what peers ask each other on a connection of
 * libp2p: the versions of their protocols, their settings, and their wall clock.
 */
import type { FrameParcel } from '../../../host/carriage/parcels.ts';
import { decode, encode, type Value } from '../../../kernel/codec.ts';
import type { TransportOptions } from '../transport/options.ts';

export interface Greeting {
  /** By the names of protocols. */
  readonly versions: ReadonlyMap<string, number>;
  readonly settings: Value | undefined;
  /** ms since 1970. */
  readonly wallMs: number | undefined;
}

/** No role's protocol has this name. */
export const greetingProtocol = '';

export type Greeter = Pick<TransportOptions, 'protocols' | 'settings' | 'wallClock'>;

export function greetingOf({ protocols, settings, wallClock }: Greeter): FrameParcel {
  const versions = protocols.map(({ name, version }) => [name, version]);
  return parcelOfBytes(greetingProtocol, encode([versions, settings?.own() ?? null, wallClock?.now() ?? null]));
}

/** A parcel that holds no frame. */
export function parcelOfBytes(protocol: string, bytes: Uint8Array): FrameParcel {
  const unnamed = { incarnation: 0, key: '', occurrence: 0, cause: 0, serial: 0, signature: null };
  return { label: { ...unnamed, protocol, bytes, isData: true }, isUrgent: false, blobs: [] };
}

const isVersion = (value: Value): value is [string, number] =>
  Array.isArray(value) && typeof value[0] === 'string' && typeof value[1] === 'number';

/** Decodes a greeting, and ignores fields that later releases may add. Returns undefined for bytes of another form. */
export function readGreeting(bytes: Uint8Array): Greeting | undefined {
  const list = decode(bytes);
  const [versions, settings, wallMs] = (Array.isArray(list) ? list : []) as readonly Value[];
  if (!Array.isArray(versions) || !versions.every(isVersion)) return undefined;
  return {
    versions: new Map(versions),
    settings: settings ?? undefined,
    wallMs: typeof wallMs === 'number' && Number.isFinite(wallMs) ? wallMs : undefined,
  };
}
