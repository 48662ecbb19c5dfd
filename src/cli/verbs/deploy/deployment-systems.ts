/** What the systems of a scenario add to its deployment (live/service/live-services.ts). */
import { join, posix } from 'node:path';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { textOf, type Content } from '../../../deploy/edited-files.ts';
import type { LoadedScenario } from '../../../live/service/data/node-needs.ts';
import { liveServices, type DeploymentRequest, type SystemDeployment } from '../../../live/service/live-services.ts';
import { seedOf } from '../../../live/service/network/key-files.ts';
import { problemText } from '../../../scenario/problems.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { contentOf } from '../../../terminal/deployment-record.ts';
import type { ChosenKeys } from './deployment-keys.ts';

export async function addedBySystems(
  { scenario, place }: LoadedScenario,
  keys: ChosenKeys,
  folder: string,
  prepare: DeploymentRequest['prepare'],
): Promise<SystemDeployment> {
  const request: DeploymentRequest = {
    scenario,
    prepare,
    secretOf(node) {
      const pem = keys.pemOf(node);
      return pem === undefined ? undefined : seedOf(pem);
    },
    present(name) {
      const content = contentOf(join(folder, name));
      return content === undefined ? undefined : textOf(content);
    },
  };
  const all = await Promise.all(liveServices.flatMap(({ deployed }) => deployed?.(request) ?? [])).catch((error) => {
    if (!(error instanceof SectionRefused)) throw error;
    throw new CommandRefused(problemText({ ...place(error.path), message: error.message }));
  });
  return {
    files: new Map(all.flatMap(({ files }) => [...files])),
    ports: all.flatMap(({ ports }) => ports),
    words: all.flatMap(({ words }) => words),
  };
}

/** Puts the added files at the top of the deployment, and beside each copy of the scenario. */
export function withAddedFiles(files: ReadonlyMap<string, Content>, added: SystemDeployment): Map<string, Content> {
  const scenarios = [...files.keys()].filter((name) => posix.basename(name) === 'scenario.yaml');
  const copies = ['.', ...scenarios.map(posix.dirname)].flatMap((folder) =>
    [...added.files].map(([name, text]): [string, Content] => [posix.join(folder, name), text]),
  );
  return new Map([...files, ...copies]);
}
