/** The data sets, kernels, accelerator and live side of the system `learning`, in Node. */
import { join } from 'node:path';
import { trainingWork } from '../../actors/learning/training-work.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { parseNodeId } from '../../kernel/ids.ts';
import type { LiveServices, NodeFiles } from '../../live/service/live-services.ts';
import { folderRequestOf } from '../../ml/data/folder-names.ts';
import { folderOfPolicies } from '../../ml/data/sites/site-policy.ts';
import { denseKernels } from '../../ml/training/dense-kernels.ts';
import { siteFileNames } from '../../protocols/learning/training/site-delivery.ts';
import { isTrainingRole } from '../../protocols/learning/training/site-options.ts';
import type { FolderSource, PublishedFile } from '../../scenario/services.ts';
import { nodeAt } from '../../scenario/text/source.ts';
import { isPublished, knownDataFiles, type KnownDataFile } from './data/data-catalogue.ts';

const resultNames = [...(trainingWork.results ?? []), ...Object.values(siteFileNames), 'earlier-models'];

const continuesOnDataSet = ({ start, resume, dataset }: ValueMap): boolean =>
  dataset !== 'sites' && (resume !== undefined || (typeof start === 'string' && start.endsWith('.safetensors')));

const nodeFiles: NodeFiles = {
  ofNetwork: ['held-out.json', 'models', 'trained-models', ...resultNames],
  ofMember: ['trainings.json', 'trainings', 'approval-request.json', 'approval.json'],
  kept: [
    'releases.jsonl',
    'last-policy.json',
    'last-site.json',
    'erased-persons.json',
    'installed-code.json',
    'site-salt',
  ],
  signed: ['trainings.json'],
  backedUp: [
    'trainings.json',
    'releases.jsonl',
    'held-out.json',
    'last-policy.json',
    'erased-persons.json',
    'installed-code.json',
    'site-salt',
  ],
  ownPathsUnder(name, list) {
    if (resultNames.includes(name)) return [];
    if (name === 'trainings') {
      return ['inputs', 'uploads', 'results', 'declines.json', 'result.json', 'restored'].map((one) => join(name, one));
    }
    if (name !== 'models') return undefined;

    const paths = list(name).map((entry) => join(name, entry));
    return paths.filter((path) => isDeliveredResult(list(path)));
  },
};

function isDeliveredResult(names: readonly string[]): boolean {
  const isComplete = ['metrics.json', 'model.safetensors'].every((name) => names.includes(name));
  return (isComplete || names.includes('statistics.json')) && names.every((name) => resultNames.includes(name));
}

export const services: LiveServices = {
  publishedFiles: knownDataFiles.map(publishedFileOf),
  dataSource: (name) => folderSourceOf(name) ?? policySourceOf(name),
  queue: async () => (await import('./simulated-queue/job-queue.ts')).jobQueue,
  directRounds: async () => (await import('./direct-rounds.ts')).directRounds,
  async watchMerges(attackers) {
    const { TrainingWatch } = await import('./merges/training-watch.ts');
    return new TrainingWatch(attackers);
  },
  ruleSearch: async () => (await import('./worst-case/rule-search.ts')).ruleSearch,
  backend: {
    wideKernels: denseKernels,
    async start(compiled) {
      const { startBackend } = await import('../../ml/backend.ts');
      await startBackend(compiled);
    },
  },
  async frequentTasks(wanted) {
    if (['learning/combine', 'learning/sum-vectors', 'learning/forge-parts'].includes(wanted)) {
      return (await import('../../actors/learning/own-roles/tasks.ts')).jobTasks;
    }
    return wanted.startsWith('learning/')
      ? (await import('../../actors/learning/frequent-tasks.ts')).frequentTasks
      : [];
  },
  async accelerator(changed) {
    const { WebGpuAccelerator } = await import('./webgpu/accelerator.ts');
    const { DeviceProcess } = await import('./webgpu/device-process.ts');
    return new WebGpuAccelerator(() => new DeviceProcess(), changed);
  },
  async loadStewarded(...request) {
    const { loadParticipant } = await import('./trainings/participant.ts');
    return loadParticipant(...request);
  },
  nodeFiles,
  deployed(request) {
    if (!Object.values(request.scenario.sections).some(continuesOnDataSet)) return undefined;
    return import('./node/withheld-score.ts').then(({ checkDeployedScore }) => checkDeployedScore(request));
  },
  async approveCode(node, root) {
    // Most nodes are no sites and have no role files, and need not load the code that judges them.
    const mayBeSite = (node.site ?? node.policy) !== undefined || isTrainingRole(parseNodeId(node.id)?.role);
    if (!mayBeSite && nodeAt(root, ['roles']) === undefined) return {};
    const { approveCode } = await import('./node/code-approval.ts');
    return approveCode(node, root);
  },
  async completeNode(...request) {
    const { completeNode } = await import('./node/complete-node.ts');
    return completeNode(...request);
  },
  async watchRecords({ protocols }, store, blobs) {
    const outcome = protocols.find((protocol) => protocol.outcome?.isBest !== undefined)?.outcome;
    if (outcome === undefined) return undefined;
    const { watchBestModel } = await import('./node/model-records.ts');
    return watchBestModel(outcome, store, blobs);
  },
  async extendPlay(play) {
    const hasOutcome = play.loaded.specification.role.protocols.some(({ outcome }) => outcome !== undefined);
    if (!hasOutcome && play.work.releasing === undefined) return undefined;
    const { extendPlay } = await import('./node/extend-play.ts');
    return extendPlay(play);
  },
};

function publishedFileOf(file: KnownDataFile): PublishedFile {
  return {
    kind: 'published',
    name: file.name,
    about: file.about,
    matches: (bytes) => isPublished(file, bytes),
    fetchCommand: (wanted) => fetchCommandOf(file.name, wanted),
  };
}

/** The command names the largest data set that has this file, and of which every file is wanted. */
async function fetchCommandOf(name: string, wanted: readonly string[]): Promise<string | undefined> {
  const { datasets } = await import('../../ml/data/datasets.ts');
  const whole = datasets.filter(({ files }) => files.includes(name) && files.every((file) => wanted.includes(file)));
  const [largest] = whole.toSorted((a, b) => b.files.length - a.files.length);
  return largest === undefined ? undefined : `orrery data fetch ${largest.name}`;
}

function folderSourceOf(name: string): FolderSource | undefined {
  const request = folderRequestOf(name);
  if (request === undefined) return undefined;
  return {
    kind: 'folder',
    name: request.path,
    async pack(parent) {
      if (request.holds !== undefined) {
        const { readSites } = await import('./data/site-reading.ts');
        return readSites(parent, request);
      }
      const { readFolder } = await import('./data/folder-reading.ts');
      return readFolder(parent, request);
    },
  };
}

function policySourceOf(name: string): FolderSource | undefined {
  const folder = folderOfPolicies(name);
  if (folder === undefined) return undefined;
  return {
    kind: 'folder',
    name: folder,
    async pack(parent) {
      const { readPolicies } = await import('./site-policies.ts');
      return readPolicies(parent, folder);
    },
  };
}
