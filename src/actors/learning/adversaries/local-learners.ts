/**
 * The attacks of federated rounds, for the roles that train in local steps: FedBuff's workers, and the peers of a swarm
 * or of gossip. An attack replaces the result of each local training.
 *
 * A swarm sends its updates in parts, and gossip sends models. So an omniscient attack overhears the results of the honest
 * nodes' trainings, and not their messages.
 */
import type {
  AdversaryDefinition,
  AttackFile,
  FileAdversaryMaker,
  Wrapped,
} from '../../../authoring/actors/adversaries/define.ts';
import type { AggregationRule } from '../../../ml/rules/aggregation-rule.ts';
import { trainPrivatelyTask } from '../../../protocols/learning/private-training/tasks.ts';
import { attackByFile } from './attack-file.ts';
import { backdoor } from './backdoor.ts';
import { makeTrainingForger, type TrainingWay } from './forged-trainings.ts';
import type { Forgery } from './forger.ts';
import { forgeryKinds } from './forgery-kinds.ts';
import { labelFlip } from './label-flip.ts';
import { trainTaskName } from './own-training.ts';

/** FedBuff, gossip and a swarm each prepare their rule under one of these keys. */
type PreparedRule = { aggregate?: AggregationRule; rule?: AggregationRule; allReduce?: { rule: AggregationRule } };

function describeWay(sectionKey: string): TrainingWay {
  return {
    overhears: [trainTaskName, trainPrivatelyTask.name],
    hasRounds: sectionKey !== 'asynchronous',
    skipsAbsent: true,
    findRule(config) {
      const { aggregate, rule, allReduce } = config[sectionKey] as PreparedRule;
      return allReduce?.rule ?? rule ?? aggregate!;
    },
  };
}

function whyRowsDoNotCount(sections: AttackFile['sections'], wrapped?: Wrapped): string | undefined {
  const isAtSites = Object.values(sections).some((section) => section['dataset'] === 'sites');
  if ((wrapped?.options.rowsFactor ?? 1) === 1 || isAtSites) return undefined;
  return 'this way of training weighs updates by their rows only with dataset: sites, so rowsFactor would have no effect: remove it';
}

/** Runs a user's attack on a role whose options are in the section `sectionKey`. */
export function makeLearnerFileAttack(sectionKey: string): FileAdversaryMaker {
  const makeAdversary = (forgery: Forgery): AdversaryDefinition => ({
    ...makeTrainingForger(forgery, describeWay(sectionKey)),
    refuses: (sections, wrapped) => whyRowsDoNotCount(sections, wrapped) ?? forgery.refuses?.(sections, wrapped),
  });
  return attackByFile(makeAdversary, () => true);
}

/** The attacks on a role whose options are in the section `sectionKey`. */
export function makeLearnerAttacks(sectionKey: string): AdversaryDefinition[] {
  const forgers = forgeryKinds.map((forgery) => makeTrainingForger(forgery, describeWay(sectionKey)));
  return [...forgers, labelFlip, backdoor].map((adversary) => ({
    ...adversary,
    roles: null,
    // The attacks of federated rounds look for the model and the compression in the section `training`.
    refuses: (sections, wrapped) =>
      whyRowsDoNotCount(sections, wrapped) ?? adversary.refuses?.({ training: sections[sectionKey] ?? {} }, wrapped),
  }));
}
