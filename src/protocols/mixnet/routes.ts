/**
 * Routes through a stratified mixnet, as in Loopix (Piotrowska et al., USENIX Security 2017): one mix of each layer,
 * each with a delay.
 */
import { choose, exponential, uniform, type Dice } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Announcement } from './messages.ts';

export type Layers = readonly (readonly NodeId[])[];

/** The last stop is the receiver, whose delay is 0. */
export type Route = readonly { readonly node: NodeId; readonly publicKey: Uint8Array; readonly delay: Micros }[];

export const layersOf = (mixes: readonly NodeId[], count: number): Layers =>
  Array.from({ length: count }, (_, layer) => mixes.filter((_mix, index) => index % count === layer));

/**
 * Senders cut delays here, which changes one in nine million. Mixes refuse longer ones, so that no packet holds a place
 * for long.
 */
export const longestDelay = (mean: Micros): Micros => 16 * mean;

export interface RouteChoice {
  readonly through: Layers;
  readonly to: NodeId;
  /** The keys of this epoch. A node without one is on no route. */
  readonly keys: Readonly<Record<NodeId, Announcement>>;
  /** These are chosen only where a layer has no other mix. */
  readonly avoided: readonly NodeId[];
  readonly meanDelay: Micros;
}

/** Undefined if the receiver or a whole layer has no key. */
export function drawRoute(
  { through, to, keys, avoided, meanDelay }: RouteChoice,
  dice: Dice,
  purpose: string,
): Route | undefined {
  const route: Route[number][] = [];
  for (const [place, layer] of through.entries()) {
    const listed = layer.filter((mix) => keys[mix] !== undefined);
    const trusted = listed.filter((mix) => !avoided.includes(mix));
    const choices = trusted.length > 0 ? trusted : listed;
    if (choices.length === 0) return undefined;
    const node = choices[choose(dice, `${purpose} mix ${place}`, choices.length)]!;
    const delay = Math.min(
      Math.round(exponential(uniform(dice, `${purpose} delay ${place}`), meanDelay)),
      longestDelay(meanDelay),
    );
    route.push({ node, publicKey: keys[node]!.publicKey, delay });
  }
  return keys[to] && [...route, { node: to, publicKey: keys[to].publicKey, delay: 0 }];
}
