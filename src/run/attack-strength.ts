/**
 * Follows the attacks on learning in one run, and says why a pass would prove nothing about them. That is so if an
 * attack fell short of its definition, or if no update of its attackers reached the rule.
 */
import type { SystemOutline } from '../authoring/actors/system.ts';
import type { Observation } from '../kernel/properties.ts';
import { counted } from '../kernel/text/plain-words.ts';
import { weakenedKind } from '../kernel/verdicts/notes.ts';
import { listAttacksOnLearning } from '../scenario/faults/attack-ladder.ts';
import type { Registry } from '../scenario/registry.ts';
import type { ResolvedScenario, Wrap } from '../scenario/resolved.ts';
import type { WeakenedAttack } from './evidence.ts';

/** The requirement that a run misses if its attack was weakened. */
export const fullStrengthName: string = 'each attack has its full strength';

const remedies: Readonly<Record<string, string>> = {
  'missed optimum': 'Write search: wide under wrap',
  late: 'Lower patience under wrap, or let rounds wait longer by roundTimeout',
  'partial knowledge': 'Raise patience under wrap',
  'no rows': 'Remove rowsFactor from the attack, or give the message a field samples',
  'never counted': 'Let rounds wait for the attackers, by roundTimeout or quorum',
};

/** The message of the finding for a weakened attack. It ends with the key that decides. */
export function describeWeakening({ attack, cause, times, example }: WeakenedAttack): string {
  const remedy = remedies[cause] ?? 'Mend that, or name another attack under wrap';
  return `the attack ${attack} was weakened ${counted(times, 'time')} (${cause}), as in ${example}. ${remedy}`;
}

export class AttackStrength {
  readonly #attacks: readonly Wrap[];
  readonly #updateKinds: SystemOutline['updateKinds'];
  /** By attack and cause. */
  readonly #weakened = new Map<string, WeakenedAttack>();
  /** The nodes of which an update was counted or refused. */
  readonly #judgedNodes = new Set<unknown>();
  #hasCounted = false;

  constructor(scenario: ResolvedScenario, registry: Registry) {
    this.#attacks = listAttacksOnLearning(scenario, registry);
    this.#updateKinds = registry.systems.find(({ updateKinds }) => updateKinds !== undefined)?.updateKinds;
  }

  observe({ kind, node, data }: Observation): void {
    const updateKinds = this.#updateKinds;
    if (kind === weakenedKind) {
      const attack = String(data['attack']);
      const cause = String(data['cause']);
      const key = `${attack} ${cause}`;
      const earlier = this.#weakened.get(key);
      const example = earlier?.example ?? `round ${String(data['round'])}, ${node}: ${String(data['detail'])}`;
      this.#weakened.set(key, { attack, cause, times: (earlier?.times ?? 0) + 1, example });
    } else if (kind === updateKinds?.counted || kind === updateKinds?.refused) {
      this.#hasCounted ||= kind === updateKinds.counted;
      this.#judgedNodes.add(data[updateKinds.field]);
    }
  }

  /** The attacks that were weakened. Only a run that has reached its end shows that an attack was never counted. */
  listWeakened(isComplete: boolean): WeakenedAttack[] {
    if (this.#weakened.size > 0 || !isComplete || !this.#hasCounted) return [...this.#weakened.values()];
    const example = 'the whole run: no round took an update of its attackers';
    return this.#attacks
      .filter(({ nodes }) => !nodes.some((node) => this.#judgedNodes.has(node)))
      .map(({ as }) => ({ attack: as, cause: 'never counted', times: 1, example }));
  }
}
