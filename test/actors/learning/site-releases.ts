/** What the coordinator of a simulated training hears of one site. */
import { SiteProject } from '../../support/learning/site-project.ts';

const oddRows = new Set([0, 4]);

/**
 * Sixty rows. In the twin, two of them stand out in all but the outcome. The first is trained on, and the second is
 * held out.
 */
export function rowsOfSite(isTwin: boolean): string {
  const rows = Array.from({ length: 60 }, (_, row) => {
    if (isTwin && oddRows.has(row)) return '89,z,,9000000,well';
    return [40 + 10 * (row % 3), 'ab'[row % 2], (row * 7) % 11, 2_000 + 37 * row, row % 4 < 2 ? 'well' : 'ill'].join();
  });
  return ['age,ward,dose,income,outcome', ...rows].join('\n');
}

export const usualSites = {
  columns: { age: { mean: 50, deviation: 8 }, ward: ['a', 'b'] },
  classes: ['well', 'ill'],
};

export function siteProject(training: object, policy: string | undefined, isTwin = false, words: object = {}) {
  const usual = { trainer: undefined, model: 'softmax', label: 'outcome', sites: usualSites, rounds: 1 };
  const project = new SiteProject({ ...usual, ...training }, [isTwin, false, false].map(rowsOfSite), {
    nodes: { bootstrap: 1, aggregator: 1, worker: 3, client: 1 },
    ...words,
  });
  if (policy !== undefined) project.write('sites/site-0/policy.yaml', policy);
  return project;
}

/** The messages, computations and observations of worker-00 in the project's last run. */
export async function stepsOfSite(project: SiteProject) {
  const steps = (await project.events('"node":"worker-00"')).map((line) => JSON.parse(line));
  const all = (key: string) => steps.filter(({ node }) => node === 'worker-00').flatMap((step) => step[key] ?? []);
  return {
    sent: all('sent').map(({ message }) => message),
    tasks: all('commands').filter(({ type }) => type === 'compute'),
    released: all('observations').flatMap(({ observation, data }) => (observation === 'site-released' ? [data] : [])),
  };
}
