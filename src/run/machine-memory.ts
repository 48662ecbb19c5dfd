/** Refuses a simulation that cannot fit into the machine's memory, before the system has to kill it. */
import { SectionRefused } from '../authoring/protocols/define.ts';
import type { Prepared } from '../scenario/prepare.ts';
import type { Registry } from '../scenario/registry.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';

const gigabytes = (bytes: number): string => `${(bytes / 1e9).toFixed(1)} GB`;

/** Throws `SectionRefused` if simulating a section of the scenario needs more than `memoryBytes`. */
export function requireMemory(
  { nodes }: ResolvedScenario,
  registry: Registry,
  { sections }: Prepared,
  memoryBytes: number,
): void {
  const counts = Object.fromEntries(Object.entries(nodes).map(([role, { length }]) => [role, length]));
  for (const [key, section] of Object.entries(sections)) {
    const needed = registry.sections.get(key)?.simulationBytesMin?.(section, counts) ?? 0;
    if (needed <= memoryBytes) continue;
    const lack = `its simulation needs at least ${gigabytes(needed)} of memory, and this machine has ${gigabytes(memoryBytes)}`;
    throw new SectionRefused(`${lack}: simulate fewer nodes or a smaller model`, [key]);
  }
}
