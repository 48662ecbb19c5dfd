/** What a deployed worker does with its site: which files it needs, which trainings it admits, and how it reads its rows. */
import type { SectionDefinition } from '../../../authoring/protocols/define.ts';
import type { SiteDefinition, SiteOwner, SiteRead } from '../../../authoring/protocols/sections/sites.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { parseNodeId } from '../../../kernel/ids.ts';
import { parseEncoding } from '../../../ml/data/encoding.ts';
import { defaultPolicy, namedPersonColumn, type SitePolicy, bindFigures } from '../../../ml/data/sites/site-policy.ts';
import { SiteRefused } from '../../../ml/data/sites/site-refused.ts';
import { baseWords } from '../../../ml/models/base.ts';
import { canProvideBase, unconfirmedSetting } from '../../../ml/training/trainer-statements.ts';
import { tableFiles } from '../private-training/options.ts';
import { asTrainedSection } from './provenance.ts';
import { nameOfSite } from './site-feature.ts';
import { policyOf, type TrainingWay } from './site-options.ts';
import { policyOfOwner, reportUnappliedKeys, whyModelIsDeclined, writePolicy } from './site-policy.ts';
import { declaredEncoding, formatOf, hasSites } from './site-shape.ts';
import {
  type RawOptions,
  packedName,
  folderOf,
  policyFiles,
  simulatedFiles,
  sitesIn,
  whyDeclined,
  readOneSite,
  policiesIn,
  writeSiteData,
  unitOption,
  describeParts,
  notesOnMissingPolicies,
} from './sites.ts';
import { learningModelOf, wantedStatistics } from './statistics.ts';

/**
 * The options of a site that declines. They include a policy, because only then does the owner's log get the refusal.
 */
const refusing = (refused: string): ValueMap => ({ site: { refused }, policy: defaultPolicy });

/** The parts of a section that give each site its data. `sharedFiles` names the files that are not a site's own. */
export function siteHooks(
  way: TrainingWay,
  sharedFiles: (section: ValueMap) => readonly string[],
): Pick<
  SectionDefinition,
  'files' | 'filesOfNode' | 'optionalFiles' | 'notesOnMissingFiles' | 'siteOf' | 'judgesConsents'
> {
  const rawOptionsOf = (section: ValueMap): RawOptions => section as ValueMap & RawOptions;
  return {
    files: (section) => [...sharedFiles(section), ...simulatedFiles(rawOptionsOf(section)), ...tableFiles(section)],
    judgesConsents: true,
    filesOfNode: sharedFiles,
    optionalFiles: (section) => policyFiles(rawOptionsOf(section)),
    notesOnMissingFiles: (section, input) => notesOnMissingPolicies(rawOptionsOf(section), { ...input, way }),
    siteOf: (section, node) => siteOfNode(rawOptionsOf(section), node, way),
  };
}

/** How a deployed worker gets its site. */
function siteOfNode(raw: RawOptions, node: string, way: TrainingWay): SiteDefinition | undefined {
  if (!hasSites(raw) || parseNodeId(node)?.role !== way.role) return undefined;
  const common = {
    simulatedPolicies: policyFiles(raw),
    findSimulatedPolicy(files: ReadonlyMap<string, Uint8Array>): object | undefined {
      const policy = policiesIn(raw, files)?.[parseNodeId(node)!.index]?.policy;
      return policy && writePolicy(policy);
    },
    admit: (prepared: ValueMap, owner: SiteOwner): SiteRead => admitTraining(raw, prepared, owner),
    refusing,
    whyOtherProgram,
  };
  if (formatOf(raw.sites) === null) return common;

  const read: NonNullable<SiteDefinition['data']>['read'] = (prepared, bytes, { write, ...ports }) => {
    const { model, modelProvenance } = asTrainedSection(prepared);
    const wanted = wantedStatistics(raw, { prepared: model });
    const encoding = (wanted?.of === 'columns' ? declaredEncoding(raw) : parseEncoding(modelProvenance?.encoding))!;
    const policy = policyOf(prepared);
    const site = sitesIn(folderOf(raw), bytes)[0]!;
    const siteName = nameOfSite(raw, parseNodeId(node)!.index);
    const startsPersonal = modelProvenance?.startsPersonal;
    const parts = readOneSite(raw, encoding, site, policy, { ...ports, way, siteName, startsPersonal }, wanted);
    if (parts instanceof SiteRefused) return { refused: parts.message, notes: [parts.detail] };
    const warnings = parts.warnings.map((warning) => `warning: ${site.name}: ${warning}`);
    const notes = [`This site has ${describeParts(parts, raw, policy)}`, ...warnings];
    const options = { site: writeSiteData(raw, parts, write), ...unitOption(raw, parts) };
    return { options, notes, heldOutKeys: 'packed' in parts ? undefined : parts.heldOutKeys };
  };
  return { ...common, data: { fileOf: (name) => packedName(raw, name, 'site')!, read } };
}

function admitTraining(raw: RawOptions, prepared: ValueMap, owner: SiteOwner): SiteRead {
  const policy = policyOfOwner(owner.written as SitePolicy | undefined, owner.installed);
  // The coordinator has prepared the model, which need not be the one that its scenario names.
  const { name } = learningModelOf(asTrainedSection(prepared).model);
  const isBuiltIn = name !== 'process' && name !== 'file';
  const personColumn = namedPersonColumn(policy) ?? owner.foundPersonColumn;
  // A very large model has no masks, although its scenario has them by default.
  const asPrepared = { ...raw, secureAggregation: prepared['secureAggregation'] };
  const refused =
    whyDeclined(policy, asPrepared, personColumn) ?? (isBuiltIn ? whyModelIsDeclined(policy, name) : undefined);
  if (refused !== undefined) return { refused, notes: [] };
  // The scenario decides whether rows are grouped by person, and the prepared options decide what is charged. So both
  // must name the same mechanism.
  const chargedPrivacy = prepared['privacy'] as RawOptions['privacy'];
  if (chargedPrivacy?.mechanism !== raw.privacy?.mechanism) {
    return { refused: 'the training has another privacy mechanism than its scenario', notes: [] };
  }
  const hasSubmittedCode = owner.hasSubmittedCode === true;
  if (policy.epsilonFor === 'persons' && hasSubmittedCode && raw.trainer !== undefined) {
    return { refused: 'its policy requires an ε for persons, so a submitted trainer may not add the noise', notes: [] };
  }
  const warnings = formatOf(raw.sites) === null ? reportUnappliedKeys(policy) : [];
  const unit = chargedPrivacy && { namesPersons: personColumn !== undefined };
  const masks = owner.requiresMasks === true && ({ masks: 'required' } as const);
  return {
    options: { policy: bindFigures({ ...policy, ...masks }, hasSubmittedCode), ...unit },
    notes: warnings.map((warning) => `warning: ${warning}`),
  };
}

function whyOtherProgram(prepared: ValueMap, head: Readonly<Record<string, unknown>>): string | undefined {
  const model = learningModelOf(asTrainedSection(prepared).model);
  if (model.name !== 'process') return undefined;
  if (!canProvideBase(head, model.base)) {
    return `its trainer has another base, and the training has ${baseWords(model.base)}`;
  }
  const { mechanism } = (prepared['privacy'] ?? {}) as ValueMap;
  // Statistics get their noise from Orrery.
  const addsNoise = mechanism === 'dp-sgd' && model === asTrainedSection(prepared).model;
  if (addsNoise && unconfirmedSetting({ head }, { mechanism })) return 'its trainer cannot run dp-sgd';
  const keyOf = (tensor: unknown): string => JSON.stringify(tensor, ['name', 'shape']);
  const trainerTensors = new Set([head['tensors']].flat().map(keyOf));
  const missingTensor = model.tensors.find((tensor) => !trainerTensors.has(keyOf(tensor)));
  return (
    missingTensor &&
    `its trainer has another model, without ${missingTensor.name} of the shape [${missingTensor.shape.join(', ')}]`
  );
}
