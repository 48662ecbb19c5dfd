/**
 * The keys of the explorer's answers.
 *
 * They are read off real answers about the stored project, so that a key counts only where it is given.
 */
import { engine } from '../../src/cli/built-in-engine.ts';
import { Explorer } from '../../src/explorer/explorer.ts';
import { Query } from '../../src/explorer/query.ts';
import { keysOfValue } from './keys.ts';

const run = 'forgetting/1';

/** Requests that change nothing, with their parameters. */
const requests: readonly (readonly [path: string, parameters?: string])[] = [
  ['session'],
  ['runs'],
  ['scenarios'],
  ['jobs'],
  ['runs/:run'],
  ['runs/:run/scenario'],
  ['runs/:run/events', 'fromUs=0&toUs=1000000&from=0&to=100&limit=10'],
  ['runs/:run/density', 'fromUs=0&toUs=1000000&buckets=10'],
  ['runs/:run/events/97'],
  ['runs/:run/events/97/causality', 'limit=100'],
  ['runs/:run/next', 'from=13&direction=forward&to=event&node=counter-00'],
  ['runs/:run/next', 'from=13&direction=forward&to=finding'],
  ['runs/:run/search', 'text=total&role=counter&kind=IncrementAsked&limit=5'],
  ['runs/:run/charts/counter'],
  ['runs/:run/difference', 'with=forgetting/1'],
];

/** By request: the keys of its answer, or `bytes`. */
export async function explorerAnswers(folder: string): Promise<Record<string, string[]>> {
  const explorer = new Explorer({
    engine: { ...engine, runLine: () => '', dataFolder: undefined },
    root: folder,
    version: '0',
  });
  const answers: Record<string, string[]> = {};
  try {
    for (const [path, parameters = ''] of requests) {
      const words = path.split('/').map((word) => (word === ':run' ? run : word));
      const answer = await explorer.answer('GET', words, new Query(new URLSearchParams(parameters)), undefined);
      answers[`GET /api/${path}?${parameters}`] = answer instanceof Uint8Array ? ['bytes'] : keysOfValue(answer);
    }
  } finally {
    explorer.close();
  }
  return answers;
}
