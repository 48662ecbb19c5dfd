/**
 * Reads what a scenario assumes about the speed of the network links (*lines*) between its machines:
 * `network.assumeSlow` and `network.keepTimeouts`. Default time-outs depend on these assumptions.
 */
import type { DefaultsInput } from '../../authoring/protocols/sections/section-defaults.ts';
import type { Latency } from '../../faults/environment.ts';
import type { Micros } from '../../kernel/time.ts';
import type { DecodedEnvironment } from '../environment.ts';
import type { Registry } from '../registry.ts';
import { reportUnknown, type ResolveContext } from '../resolve-context.ts';
import type { ResolvedScenario } from '../resolved.ts';
import { timeoutPathsOf } from './carry.ts';

/** A one-way latency that most messages stay below. */
export function usualLatencyUs(latency: Latency): Micros {
  switch (latency.kind) {
    case 'constant':
      return latency.valueUs;
    case 'uniform':
      return latency.maxUs;
    case 'exponential':
      return latency.minUs + 2 * latency.meanUs;
    default:
      return Math.ceil(Math.max(...[latency.medianUs].flat(2)) * (1 + latency.sigma));
  }
}

/** Reads `network.keepTimeouts` and `network.assumeSlow`. */
export function resolveLines(
  { network = {} }: DecodedEnvironment,
  context: ResolveContext,
  { isWritten, isDeployed }: Pick<DefaultsInput, 'isWritten' | 'isDeployed'>,
): Pick<ResolvedScenario, 'lines'> {
  const paths = timeoutPathsOf(context.sections, context.vocabulary);
  const keepTimeouts = network.keepTimeouts ?? paths.filter((path) => isWritten(path.split('.')));
  const unknown = keepTimeouts.find((path) => !paths.includes(path));
  if (unknown !== undefined) reportUnknown(context, ['network', 'keepTimeouts'], 'time-out', unknown, paths);
  if (paths.length === 0) return {};

  const assumeSlow = network.assumeSlow ?? (isDeployed === true ? true : undefined);
  return { lines: { keepTimeouts, ...(assumeSlow !== undefined && { assumeSlow }) } };
}

/** The keys of `network` that mean the same. */
export function lineWordsOf({ lines, sections }: ResolvedScenario, registry: Registry): object {
  if (lines === undefined) return {};
  const paths = timeoutPathsOf(sections, registry);
  return { ...lines, keepTimeouts: lines.keepTimeouts.filter((path) => paths.includes(path)) };
}

/** Whether the real lines may be slower than the scenario's network. */
export function assumesSlowLines({ lines, sections }: ResolvedScenario, registry: Registry): boolean {
  if (lines === undefined) return false;
  const isBetweenSites = (key: string): boolean =>
    registry.sections.get(key)?.isBetweenSites?.(sections[key]!) === true;
  return lines.assumeSlow ?? Object.keys(sections).some(isBetweenSites);
}
