/** `orrery list [TEXT]`: prints the scenarios that `run` and `hunt` find by name. */
import { printableJson } from '../../kernel/text/plain-words.ts';
import { exitCodes } from '../../terminal/exit-codes.ts';
import { knownScenarios, scenarioRows } from '../../terminal/scenario-names.ts';
import type { ListFlags, Surroundings } from '../../terminal/surroundings.ts';

/** Prints the list and returns the exit code. An empty list is not an error. */
export async function list(text: string | undefined, { json }: ListFlags, { terminal }: Surroundings): Promise<number> {
  const wanted = (text ?? '').toLowerCase();
  const scenarios = (await knownScenarios()).filter(({ name, file, about, shipped }) =>
    [name, about, shipped ? '' : file].some((part) => part.toLowerCase().includes(wanted)),
  );
  if (json === true) {
    terminal.result(printableJson({ scenarios }));
    return exitCodes.pass;
  }
  for (const [title, isShipped] of [
    ['In this folder:', false],
    ['Shipped with Orrery:', true],
  ] as const) {
    const group = scenarios.filter(({ shipped }) => shipped === isShipped);
    if (group.length > 0) {
      for (const line of [title, ...scenarioRows(group, terminal.resultColumns?.())]) terminal.result(line);
    }
  }
  terminal.words(scenarios.length === 0 ? `No scenario matches "${text ?? ''}".` : 'To run one: npx orrery run NAME');
  return exitCodes.pass;
}
