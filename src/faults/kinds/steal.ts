/**
 * A thief copies the memory and disk of a node, which runs on. It hears every frame of the run, and sends none. It is
 * granted what sessions carry, as a journal would show it, so that only end-to-end encryption protects a message.
 */
import { claimSecret } from '../../authoring/protocols/security.ts';
import type { TheftAttempt, TheftPeriod } from '../../authoring/protocols/thief.ts';
import { decode, encode, type Value } from '../../kernel/codec.ts';
import type { Attacker, AttackerWorld } from '../attacker.ts';
import { defineFault } from '../define.ts';
import type { Selection } from '../faults.ts';
import { selectorWordsOf } from '../selector-words.ts';

export interface StealEffect {
  readonly kind: 'steal';
  readonly who: Selection;
}

const promises: Partial<Record<TheftPeriod, string>> = {
  earlier: 'erased before',
  healed: 'written a round trip after',
};

/**
 * A promise becomes a claim of the author, for the property `secret`. The author cannot make it, not knowing of the
 * theft.
 */
function report(world: AttackerWorld, attempts: readonly TheftAttempt[]): void {
  for (const { victim, from, toKey, what, period, read } of attempts) {
    world.observe(victim, 'world-thief-tried', { from, what, period, read });
    const promise = promises[period];
    if (promise === undefined) continue;
    const secret = `${what}, ${promise} the theft from ${victim}`;
    const { kind, data } = claimSecret({ secret, peer: toKey });
    world.observe(from, kind, data);
    if (read) world.observe(from, 'world-intruder-learned', { node: from, secret });
  }
}

function thiefIn(world: AttackerWorld): Attacker {
  const { primitives } = world;
  const thieves = [
    ...new Set(world.nodes.flatMap((node) => world.roleOf(node).protocols.flatMap(({ thief }) => thief ?? []))),
  ];
  let states = thieves.map((thief) => thief.start());
  return {
    observed(node, kind, data) {
      for (const [index, thief] of thieves.entries()) thief.observed(states[index], node, kind, data);
    },
    heard({ from, to, message, plain }) {
      report(
        world,
        thieves.flatMap((thief, index) => thief.heard(states[index], primitives, from, to, plain?.message ?? message)),
      );
      return false;
    },
    strike(victim) {
      if (world.roleOf(victim).protocols.every(({ thief }) => thief === undefined)) return false;
      const entries = Object.fromEntries(world.entriesOf(victim).map(({ handle, value }) => [handle, value]));
      const loot = { victim, entries, values: world.valuesOf(victim) };
      report(
        world,
        thieves.flatMap((thief, index) => thief.steal(states[index], primitives, loot)),
      );
      return true;
    },
    save: () => encode(states as Value),
    load(saved) {
      states = decode(saved as Uint8Array) as unknown[];
    },
  };
}

export const steal = defineFault({
  name: 'steal',
  schema: ({ who }) =>
    who.annotate({ description: 'Nodes whose memory and disk a thief copies, to try on every message of the run.' }),
  read: (words, reader) => ({ who: reader.select(words) }),
  write: ({ who }: StealEffect) => selectorWordsOf(who),
  concerns: ['who'],
  lasts: 'none',
  attacker: (_effect, world) => thiefIn(world),
  strike: (_effect, node, nodes, fault) => nodes.attack?.(node, fault) === true,
  liveRefusal: () => 'a live node hands out no secrets: run a theft in the simulator',
});
