/**
 * Refuses to deploy or submit a training whose held-out score a run would withhold (training/start-split.ts). Actors
 * score every model, and a deployed node shows that in its log, its status and its metrics.
 */
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { DeploymentRequest, SystemDeployment } from '../../../live/service/live-services.ts';
import { asTrainedSection } from '../../../protocols/learning/training/provenance.ts';
import {
  adviseOnScore,
  hasOtherSplit,
  lacksOnlyHeldOutIsNew,
  whyUnscored,
} from '../../../protocols/learning/training/resumed-split.ts';

type Sections = Readonly<Record<string, ValueMap>>;

/** The records of such a training cannot show that its rows are the same (training/restarted-split.ts). */
const earlierTrainingAdvice =
  'heldOutIsNew does not help if Orrery 0.5.0 or earlier began this training on these nodes.';

/** Throws `SectionRefused` for such prepared `sections`. A site goes by its own record instead. */
export function refuseWithheldScore(sections: Sections): void {
  const found = Object.entries(sections).find(([, section]) => hasOtherSplit(section) && !('sites' in section));
  if (found === undefined) return;

  const [key, section] = found;
  const trained = asTrainedSection(section);
  const namesHeldOutIsNew = trained.modelProvenance?.isSplitUnknown || lacksOnlyHeldOutIsNew(trained.modelProvenance);
  const advice = [adviseOnScore(trained), ...(namesHeldOutIsNew ? [earlierTrainingAdvice] : [])];
  const message = `deployed nodes would state a held-out score that may be too high, because ${whyUnscored}. ${advice.join(' ')}`;
  throw new SectionRefused(message, [key, 'resumed' in section ? 'resume' : 'start']);
}

/** The same check for `orrery deploy`. Where that lacks the data, it is left to the nodes. */
export async function checkDeployedScore(request: DeploymentRequest): Promise<SystemDeployment> {
  refuseWithheldScore((await request.prepare()) ?? {});
  return { files: new Map(), ports: [], words: [] };
}
