/** The options of a project that starts Flower from scripts. */
import { SectionRefused } from '../../authoring/protocols/define.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { makeNodeId } from '../../kernel/ids.ts';
import { counted, printable } from '../../kernel/text/plain-words.ts';
import { makeFlowerId } from './link-state.ts';

/** The keys of the section `flower` that name scripts. */
export type Commands = {
  readonly server?: string;
  readonly clients?: string | readonly string[];
  readonly simulation?: string;
};

/** Whether clients connect by `start_client`, each with a bidirectional gRPC stream. */
export const usesStreams = ({ server }: Commands): boolean => server !== undefined;

/** The commands as Python takes them; undefined for an app. */
export function listCommands({ server, clients, simulation }: Commands): ValueMap | undefined {
  if (server === undefined && clients === undefined && simulation === undefined) return undefined;
  return {
    ...(server !== undefined && { server }),
    ...(clients !== undefined && { clients: [clients].flat() }),
    ...(simulation !== undefined && { simulation }),
  };
}

const namedScriptsMax = 5;

/** Names the scripts that start Flower and take no part in a run, such as the middle tier of a hierarchy. */
export function describeLeftOut(paths: readonly string[]): string[] {
  if (paths.length === 0) return [];
  const named = paths.slice(0, namedScriptsMax).map(printable).join(', ');
  const more = paths.length > namedScriptsMax ? ` and ${counted(paths.length - namedScriptsMax, 'other script')}` : '';
  const verb = paths.length === 1 ? 'starts' : 'start';
  return [`${named}${more}, which also ${verb} Flower. A run has one server and its clients, and no tier between them`];
}

/** Throws `SectionRefused` for commands that do not fit together, and for keys that only an app reads. */
export function checkScripts(options: Commands & { config?: ValueMap; nodeConfig?: ValueMap; ids?: string }): void {
  const { server, clients = [], simulation } = options;
  if (listCommands(options) === undefined) return;

  const parts = Number(server !== undefined) + Number(clients.length > 0);
  if (parts !== (simulation === undefined ? 2 : 0)) {
    throw new SectionRefused('needs either server and clients, or simulation', []);
  }
  const idle = (['config', 'nodeConfig'] as const).find((key) => Object.keys(options[key] ?? {}).length > 0);
  if (idle !== undefined) throw new SectionRefused('does not reach scripts: add arguments to their commands', [idle]);
  if (usesStreams(options) && options.ids === 'kept') {
    throw new SectionRefused('cannot be kept: start_server gives each connection a new id', ['ids']);
  }
}

/** What the roles need beyond the section. The clients of a simulation keep their ids. */
export function prepareScripts(
  { server, simulation, seed }: Commands & { readonly seed: number },
  count: number,
  indices: readonly number[] = Array.from({ length: count }, (_, index) => index),
): ValueMap {
  if (simulation === undefined) return server === undefined ? {} : { roster: { count } };

  const members = indices.map((index) => makeFlowerId(makeNodeId('supernode', index), 0, seed));
  return { ids: 'kept', roster: { count, members } };
}
