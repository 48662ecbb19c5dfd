/** Asks a scenario's protocol which figures its run must neither show nor judge. */
import type { Withheld } from '../../authoring/protocols/results/result.ts';
import type { Registry } from '../registry.ts';
import type { ResolvedScenario } from '../resolved.ts';

/** `sections` are the prepared ones. */
export function findWithheld({ protocols }: Registry, sections: ResolvedScenario['sections']): Withheld {
  const protocol = [...protocols.values()].find(({ outcome }) => outcome !== undefined);
  const section = sections[protocol?.section?.key ?? ''];
  return (section && protocol?.outcome?.result?.findWithheld?.(section)) ?? {};
}
