/** Small trainings by a user's own roles at sites. */
import { protocol, role } from 'orrery';
import { learning } from 'orrery/ml';
import { runScenario } from 'orrery/testing';
import { patients, SiteProject, tableSites } from '../../../support/learning/site-project.ts';
import { flatScenario } from './runs.ts';

export const tables = [100, 150, 200].map(patients);
export const atSites = { ...tableSites, dataset: 'sites' };
export const privacy = { mechanism: 'dp-sgd', epsilon: 3 };

/** The folder of a project with these sites, each of which is the text of its table. `files` are added. */
export function writeSites(sites: readonly (string | object)[] = tables, files: Record<string, string> = {}): string {
  const project = new SiteProject(tableSites, sites);
  for (const [name, text] of Object.entries(files)) project.write(name, text);
  return project.folder;
}

/** Runs flat.ts at the three sites of a folder. */
export function runFlatAtSites(training = {}, words = {}, folder = writeSites()) {
  const nodes = { server: 1, device: 3 };
  return runScenario(flatScenario({ nodes, ...words, training: { ...atSites, ...training } }), { folder });
}

const jobEvents = ['trained', 'fitted', 'evaluated', 'delivered', 'jobFailed'];

/**
 * Runs one site whose role takes the `steps` in turn, each when the job before has ended. Gives the events of its jobs.
 * A step gets the node, the first weights and the last event. A restarted node begins with the first step again.
 */
export async function probeSite(
  steps,
  { training = {}, policy, jobs = [], words = {}, table = tables[2], files = {} } = {},
) {
  const events = [];
  const takeStep = (node) => {
    const { index } = node.state;
    node.set({ index: index + 1 });
    if (index === steps.length) node.finish();
    else steps[index](node, node.options.training.firstWeights, events.at(-1));
  };
  const own = jobs.filter(({ definition }) => !definition.isPredictor).map(({ definition }) => definition.name);
  const note = (type) => (data, node) => {
    events.push({ type, ...data });
    takeStep(node);
  };
  const probe = role('probe', {
    protocol: learning(protocol('probing', { messages: {} }), { learners: 'probe', jobs }),
    concludes: true,
    state: { index: 0 },
    start: takeStep,
    on: Object.fromEntries([...own, ...jobEvents].map((type) => [type, note(type)])),
  });
  const scenario = { name: 'probed', nodes: { probe: 1 }, expect: [{ sometimes: 'job-done' }], ...words };
  const folder = writeSites([table], { ...files, ...(policy !== undefined && { 'sites/policy.yaml': policy }) });
  const options = { folder, roles: [probe] };
  const run = await runScenario({ ...scenario, training: { ...atSites, rounds: 3, ...training } }, options);
  return { run, events };
}

/** The type of each event, or the reason of a failure. */
export const outcomesOf = (events): string[] => events.map(({ type, reason }) => reason ?? type);
