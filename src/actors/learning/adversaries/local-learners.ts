/**
 * The attacks of federated rounds, for the roles that train in local steps: FedBuff's workers, and the peers of a swarm
 * or of gossip. An attack replaces the result of each local training.
 *
 * These roles have no round in which all honest updates are sent to one receiver, so an attacker has only its own update.
 */
import type {
  AdversaryDefinition,
  AttackFile,
  FileAdversaryMaker,
  Wrapped,
} from '../../../authoring/actors/adversaries/define.ts';
import { attackByFile } from './attack-file.ts';
import { backdoor } from './backdoor.ts';
import { forgeryKinds } from './forgery-kinds.ts';
import { makeForgingAdversary, type Forgery } from './forging.ts';
import { labelFlip } from './label-flip.ts';

function whyRowsDoNotCount(sections: AttackFile['sections'], wrapped?: Wrapped): string | undefined {
  const isAtSites = Object.values(sections).some((section) => section['dataset'] === 'sites');
  if ((wrapped?.options.rowsFactor ?? 1) === 1 || isAtSites) return undefined;
  return 'this way of training weighs updates by their rows only with dataset: sites, so rowsFactor would have no effect: remove it';
}

/** Runs a user's attack on the result of each local training. */
export const attackLearnerByFile: FileAdversaryMaker = attackByFile(
  (forgery) =>
    makeForgingAdversary({
      ...forgery,
      refuses: (sections, wrapped) => whyRowsDoNotCount(sections, wrapped) ?? forgery.refuses?.(sections, wrapped),
    }),
  () => false,
);

function refuseForOverhearing(forgery: Forgery): Forgery {
  const reason = `${forgery.name} forges from the honest updates of a round, which this way of training does not have`;
  return { ...forgery, refuses: () => `${reason}: use an attack that needs only its own update, such as sign-flip` };
}

/** The attacks on a role whose options are in the section `sectionKey`. */
export function makeLearnerAttacks(sectionKey: string): AdversaryDefinition[] {
  const forgeries = forgeryKinds.map((forgery) => (forgery.readsHonest ? refuseForOverhearing(forgery) : forgery));
  return [...forgeries.map(makeForgingAdversary), labelFlip, backdoor].map((adversary) => ({
    ...adversary,
    roles: null,
    // The attacks of federated rounds look for the model and the compression in the section `training`.
    refuses: (sections, wrapped) =>
      whyRowsDoNotCount(sections, wrapped) ?? adversary.refuses?.({ training: sections[sectionKey] ?? {} }, wrapped),
  }));
}
