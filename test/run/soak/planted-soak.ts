/** Roles for soaks that tick steadily. All but `steady` have a bug that only shows over time. */
import { openSync } from 'node:fs';
import { devNull } from 'node:os';
import { Count, Duration, withDefault } from '../../../src/authoring/actors/handlers/fields.ts';
import { always } from '../../../src/authoring/actors/handlers/property.ts';
import { protocol } from '../../../src/authoring/actors/handlers/protocol.ts';
import { role } from '../../../src/authoring/actors/handlers/role.ts';

const ticking = protocol('ticking', {
  messages: { Tick: {} },
  observations: { ticked: { count: Count } },
  options: { soak: withDefault(Duration, '1m') },
});

const counting = always('ticks are counted from 1', { protocol: ticking, on: { ticked: ({ count }) => count > 0 } });

/** `act` gets the part of the soak that has passed, and returns the count to record, if any. */
function ticker<Name extends string>(name: Name, act: (count: number, part: number) => number | null) {
  return role(name, {
    protocol: ticking,
    knows: [name],
    state: { count: 0, since: 0 },
    properties: [counting],
    start: (node) => node.every('100ms', 'tick'),
    timers: {
      tick(node) {
        node.set({ count: node.state.count + 1, since: node.state.since || node.mono() });
        const count = act(node.state.count, Math.min(1, (node.mono() - node.state.since) / node.options.soak));
        if (count !== null) node.observe('ticked', { count });
        node.send(
          node.known[name].filter((peer) => peer !== node.self),
          'Tick',
          {},
        );
      },
    },
  });
}

const [buffers, descriptors] = [[] as Uint8Array[], [] as number[]];

export const steady = ticker('steady', (count) => count);

export const leaking = ticker('leaking', (count, part) => {
  while (buffers.length < part * 200) buffers.push(new Uint8Array(1_048_576).fill(1));
  while (descriptors.length < part * 100) descriptors.push(openSync(devNull, 'r'));
  return count;
});

export const slowing = ticker('slowing', (count, part) => {
  let sum = 0;
  for (let index = 0; index < 2e7 * part * part * part * part; index += 1) sum += Math.sqrt(index);
  return sum < 0 ? null : count;
});

/** Its last tick breaks the property, long before the end. */
export const stalling = ticker('stalling', (count) => (count < 3 ? 2 - count : null));
