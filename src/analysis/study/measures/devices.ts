/**
 * Measures of what the `devices` of a scenario have used. Each takes all devices, or `with: { role: worker }` those of
 * one role.
 */
import * as Schema from 'effect/Schema';
import { observing } from '../../../kernel/properties.ts';
import type { WorldData } from '../../../kernel/verdicts/world-kinds.ts';
import { nearestWord } from '../../../scenario/nearest-word.ts';
import type { DeviceUse } from '../../../simulator/devices/device.ts';
import type { StudyMeasure } from './define.ts';

const { isKind } = observing<WorldData>();

type Seen = { readonly uses: DeviceUse[]; readonly emptied: Set<string> };

const parameters = Schema.Struct({ role: Schema.optionalKey(Schema.String) });

const measure = (name: string, about: string, unit: string, take: (seen: Seen) => number | null): StudyMeasure => ({
  name,
  about,
  unit,
  isShare: false,
  parameters,
  refuse({ role }, { roles }) {
    if (role === undefined || roles.has(String(role))) return undefined;
    const nearest = nearestWord(String(role), roles.keys());
    return { message: `there is no role "${String(role)}"`, ...(nearest === undefined ? {} : { nearest }) };
  },
  start({ role: wanted }) {
    const seen: Seen = { uses: [], emptied: new Set() };
    return {
      observe(observation) {
        const { kind, node, role } = observation;
        if (wanted !== undefined && role !== wanted) return;
        if (isKind(observation, 'world-device-used')) seen.uses.push(observation.data);
        else if (kind === 'world-battery-emptied') seen.emptied.add(node);
      },
      end: () => take(seen),
    };
  },
});

const sumOf =
  (field: keyof DeviceUse) =>
  ({ uses }: Seen): number | null =>
    uses.length === 0 ? null : uses.reduce((sum, use) => sum + use[field], 0);

/** (Σx)² / (n·Σx²), after Jain, Chiu and Hawe (1984). */
function fairnessOf(seen: Seen): number | null {
  const sum = sumOf('busySeconds')(seen) ?? 0;
  const squares = seen.uses.reduce((all, { busySeconds: x }) => all + x * x, 0);
  return sum === 0 ? null : (sum * sum) / (seen.uses.length * squares);
}

export const deviceMeasures: readonly StudyMeasure[] = [
  measure('device-joules', 'Energy that devices used, from batteries and mains.', 'J', sumOf('joules')),
  measure('battery-joules', 'Energy that devices took from their batteries.', 'J', sumOf('batteryJoules')),
  measure('metered-bytes', 'Bytes sent and received over metered links.', 'B', sumOf('meteredBytes')),
  measure(
    'throttled-seconds',
    'Time that devices computed while heat slowed them down, summed.',
    's',
    sumOf('throttledSeconds'),
  ),
  measure('devices-emptied', 'Nodes that an empty battery stopped.', '', ({ emptied }) => emptied.size),
  {
    ...measure(
      'device-fairness',
      "Jain's index of the time that devices computed: 1 if all did equally, 1/n if one did.",
      '',
      fairnessOf,
    ),
    bounds: { min: 0, max: 1 },
  },
];
