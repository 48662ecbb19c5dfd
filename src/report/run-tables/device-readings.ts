/** The charge and the temperature of simulated devices by time. */
import type { SeenObservation } from '../../authoring/actors/system.ts';
import { printable } from '../../kernel/text/plain-words.ts';
import { tableOf, type Table } from '../../kernel/text/table.ts';
import type { Micros } from '../../kernel/time.ts';
import { numberIn, seconds, type RunReader } from './reading.ts';

/** A chart has eight colours. */
export const devicesShownMax = 8;
const pointsMax = 300;

type Curve = { readonly at: Micros; readonly value: number }[];

export class DeviceReadings implements RunReader {
  readonly #curves = { batteryPercent: new Map<string, Curve>(), celsius: new Map<string, Curve>() };

  observation({ at, node, kind, data }: SeenObservation): void {
    if (kind !== 'world-device-read') return;
    for (const [field, curves] of Object.entries(this.#curves)) {
      const value = numberIn(data, field);
      if (value === undefined || !Number.isFinite(value)) continue;
      if (!curves.has(node)) curves.set(node, []);
      if (curves.get(node)!.at(-1)?.value !== value) curves.get(node)!.push({ at, value });
    }
  }

  /**
   * Columns: time_s, node, value. It has the devices whose readings span the widest range, each until the end of the
   * run.
   */
  table(field: 'batteryPercent' | 'celsius', endUs: Micros): Table {
    const shown = [...this.#curves[field]]
      .map(([node, curve]) => ({ node, curve, range: rangeOf(curve) }))
      .sort((a, b) => b.range - a.range)
      .slice(0, devicesShownMax);
    return tableOf(
      ['time_s', 'node', 'value'],
      shown.flatMap(({ node, curve }) => {
        const points = curve.filter((_, index) => index % Math.ceil(curve.length / pointsMax) === 0);
        return [...points, { ...curve.at(-1)!, at: endUs }].map(({ at, value }) => ({
          time_s: seconds(at),
          node: printable(node),
          value,
        }));
      }),
    );
  }
}

function rangeOf(curve: Curve): number {
  const values = Float64Array.from(curve, ({ value }) => value).sort();
  return values.at(-1)! - values[0]!;
}
