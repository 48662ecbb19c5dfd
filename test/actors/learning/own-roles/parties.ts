/** Runs jobs at all nodes of a small scenario, to see which rows and columns each node gets. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { protocol, role, Schema } from 'orrery';
import { job, learning } from 'orrery/ml';
import { runScenario } from 'orrery/testing';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

export const Numbers = Schema.Array(Schema.Finite);
export const colours = ['blue', 'green', 'red'];
export const parties = ['party-00', 'party-01', 'party-02'];

/**
 * A table of 50 rows with six inputs. `a` is the row's line in the file, and `b` and `c` are 100 and 200 more. The lines
 * 3 and 4 are no rows to learn from.
 */
export function writeTable(): string {
  const lines = Array.from({ length: 52 }, (_, at) => at + 2).map((line) => {
    const cells = [line, colours[line % 3], line + 100, line === 4 ? '' : line + 200, `site${line % 4}`, line % 2];
    return line === 3 ? '' : cells.join();
  });
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'table.csv'), ['a,colour,b,c,site,label', ...lines, ''].join('\n'));
  return folder;
}

/** A job that gives the numbers of all of its rows and of its second batch, and their labels if it may read them. */
export const makeLister = (on: string) =>
  job(`${on}Rows`, {
    on,
    gives: { x: Numbers, shape: Numbers, batch: Numbers, inputs: Numbers, y: Schema.Union([Numbers, Schema.String]) },
    run(_, { rows, batchAt, inputIndices }) {
      const seen = { x: rows().x.values, shape: rows().x.shape, batch: batchAt(1).indices, inputs: inputIndices };
      try {
        return { ...seen, y: [...rows().y.values] };
      } catch (error) {
        return { ...seen, y: error.message };
      }
    },
  });

/** Calls `start(node)` at a server and three parties, and gives the events of their jobs by node and type. */
export async function runAtAll({ jobs = [], start, testers = undefined }, words = {}, options = {}) {
  const events = {};
  const own = jobs.filter(({ definition }) => !definition.isPredictor).map(({ definition }) => definition.name);
  const note = (type) => (data, node) => {
    events[node.self] = { ...events[node.self], [type]: data };
  };
  const on = Object.fromEntries([...own, 'evaluated', 'jobFailed'].map((type) => [type, note(type)]));
  const spoken = learning(protocol('listing', { messages: {} }), {
    learners: 'party',
    jobs,
    ...(testers && { testers }),
  });
  const roles = ['server', 'party'].map((name) => role(name, { protocol: spoken, start, on }));
  const table = { dataset: 'csv:table.csv', ignore: ['site'], features: 'raw', model: 'softmax', batch: 2 };
  const scenario = {
    name: 'listing',
    nodes: { server: 1, party: 3 },
    limits: { virtualTime: '5s' },
    expect: [{ sometimes: 'job-done' }],
    ...words,
    training: { ...table, ...words.training },
  };
  const run = await runScenario(scenario, { folder: options.folder ?? writeTable(), roles });
  return { run, events };
}

/** The records of dealt-rows.csv, whose fields have no commas here. */
export function parseRowList(text: string) {
  const [head, ...lines] = text.trim().split('\n');
  return lines.map((line) => Object.fromEntries(line.split(',').map((cell, at) => [head.split(',')[at], cell])));
}

export const readRowList = ({ execution }) => parseRowList(Buffer.concat(execution.outcome.rowList).toString());
