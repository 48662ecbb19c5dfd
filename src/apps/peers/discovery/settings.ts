/** What a peer's folder stores about discovery, and how the flags of a start change that. */
import { isIPv4 } from 'node:net';
import { seedsMax } from '../../../protocols/peers/discovery/options.ts';
import type { DiscoverySettings, Listen } from '../folder.ts';
import { OperationRefused } from '../refused.ts';
import { parseSeed, seedText } from './seed-address.ts';

/** An absent flag keeps what is stored. */
export interface DiscoveryFlags {
  /** The seeds to use, or only `off`. */
  readonly discover?: readonly string[];
  /** Where this peer listens as a seed. */
  readonly seed?: Listen | 'off';
  readonly announce?: string;
}

function checkedSeed(text: string): string {
  const seed = parseSeed(text);
  if (seed !== undefined) return seedText(seed);
  throw new OperationRefused(
    'invalid',
    '--discover takes HOST:PORT#KEY, as "peer start --seed" prints it, or only "off"',
  );
}

/**
 * Merges the flags into the stored discovery settings. Returns undefined if discovery is off. Throws
 * `OperationRefused`.
 */
export function chooseDiscovery(
  stored: DiscoverySettings | undefined,
  { discover, seed, announce }: DiscoveryFlags,
): DiscoverySettings | undefined {
  const isOff = discover?.join() === 'off';
  const kept = isOff ? undefined : stored;
  const named = isOff ? [] : (discover?.map(checkedSeed) ?? kept?.named ?? []);
  const listen = seed === 'off' ? null : (seed ?? kept?.listen ?? null);
  if (named.length === 0 && listen === null) return undefined;
  if (named.length >= seedsMax) throw new OperationRefused('invalid', `--discover takes at most ${seedsMax - 1} seeds`);
  if (listen !== null && (listen.port === 0 || !isIPv4(listen.host) || announce?.includes('[') === true)) {
    throw new OperationRefused('invalid', 'a seed needs IPv4 and a fixed port, such as --seed 0.0.0.0:4200');
  }

  const learned = Object.entries(kept?.learned ?? {}).filter(([source]) => named.includes(source));
  return { named, listen, learned: Object.fromEntries(learned) };
}

/** Throws `OperationRefused` for a seed with a proxy, because a seed shows its address to all. */
export function refuseHiddenSeed(discovery: DiscoverySettings | undefined, proxy: string | null): void {
  if (proxy === null || (discovery?.listen ?? null) === null) return;
  const advice = 'start it with --seed off, or with --proxy off';
  throw new OperationRefused('invalid', `a seed would accept connections around its proxy: ${advice}`);
}
