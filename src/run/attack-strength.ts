/**
 * Follows the attacks on learning in one run, and says why a pass would prove nothing about them. That is so if an
 * attack fell short of its definition, or if no update of its attackers reached the rule.
 */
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
  'no rows': 'Remove rowsFactor under wrap, or give the message a field samples',
  'never counted': 'Let rounds wait for the attackers, by roundTimeout or quorum',
};

/** The message of the finding for a weakened attack. It ends with the key that decides. */
export function describeWeakening({ attack, cause, times, example }: WeakenedAttack): string {
  const remedy = remedies[cause] ?? 'Mend that, or name another attack under wrap';
  return `the attack ${attack} was weakened ${counted(times, 'time')} (${cause}), as in ${example}. ${remedy}`;
}

export class AttackStrength {
  readonly #attacks: readonly Wrap[];
  readonly #countedKinds: ReadonlySet<string>;
  readonly #refusedKinds: ReadonlySet<string>;
  /** By attack and cause. */
  readonly #weakened = new Map<string, WeakenedAttack>();
  /** The workers of which an update was counted or refused. */
  readonly #judgedWorkers = new Set<unknown>();
  #hasCounted = false;

  constructor(scenario: ResolvedScenario, registry: Registry) {
    this.#attacks = listAttacksOnLearning(scenario, registry);
    const kinds = this.#attacks.length === 0 ? [] : registry.systems.flatMap(({ updateKinds }) => updateKinds ?? []);
    this.#countedKinds = new Set(kinds.map((ofSystem) => ofSystem.counted));
    this.#refusedKinds = new Set(kinds.map((ofSystem) => ofSystem.refused));
  }

  observe({ kind, node, data }: Observation): void {
    if (kind === weakenedKind) {
      const attack = String(data['attack']);
      const cause = String(data['cause']);
      const key = `${attack} ${cause}`;
      const earlier = this.#weakened.get(key);
      const example = earlier?.example ?? `round ${String(data['round'])}, ${node}: ${String(data['detail'])}`;
      this.#weakened.set(key, { attack, cause, times: (earlier?.times ?? 0) + 1, example });
    } else if (this.#countedKinds.has(kind) || this.#refusedKinds.has(kind)) {
      this.#hasCounted ||= this.#countedKinds.has(kind);
      this.#judgedWorkers.add(data['worker']);
    }
  }

  /** The attacks that were weakened. Only a run that has reached its end shows that an attack was never counted. */
  listWeakened(isComplete: boolean): WeakenedAttack[] {
    if (this.#weakened.size > 0 || !isComplete || !this.#hasCounted) return [...this.#weakened.values()];
    const example = 'the whole run: no round took an update of its attackers';
    return this.#attacks
      .filter(({ nodes }) => !nodes.some((node) => this.#judgedWorkers.has(node)))
      .map(({ as }) => ({ attack: as, cause: 'never counted', times: 1, example }));
  }
}
