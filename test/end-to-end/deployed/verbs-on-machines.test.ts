/** A verb that takes a node's folder or configuration must be tried on a machine of several nodes. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { expect, test } from 'vitest';
import { createProgram } from '../../../src/cli/program.ts';
import type { Surroundings } from '../../../src/terminal/surroundings.ts';

/** Verbs that find their nodes by the same code as another one, which stands for them. */
const standIns: readonly (readonly [verbs: RegExp, tried: string])[] = [
  [/^peer /u, 'peer status'],
  [/^chain (?!start)/u, 'chain account'],
  [/^market /u, 'market jobs'],
  [/^node (?:invite|remove|training (?:stop|fetch))$/u, 'node roster'],
];

/** It makes the folder of a tunnel, which is no node's. */
const exempt = 'tunnel init';

const takesNode = ({ options, registeredArguments }: Command): boolean =>
  options.some(({ long }) => ['--config', '--data', '--net'].includes(long ?? '')) ||
  registeredArguments.some((argument) => ['folder', 'place', 'places'].includes(argument.name()));

function verbsUnder(parent: Command, prefix: string): string[] {
  return parent.commands.flatMap((command) => {
    const verb = prefix + command.name();
    return [...(takesNode(command) ? [verb] : []), ...verbsUnder(command, `${verb} `)];
  });
}

test('verbs-on-machines.long.test.ts goes through all such verbs', () => {
  const source = readFileSync(join(import.meta.dirname, 'verbs-on-machines.long.test.ts'), 'utf8');
  const program = createProgram({} as Surroundings, () => {});
  const verbs = verbsUnder(program, '').filter((verb) => verb !== exempt);
  const wanted = verbs.map((verb) => standIns.find(([pattern]) => pattern.test(verb))?.[1] ?? verb);

  expect(wanted).toContain('privacy enrol');
  expect(wanted.filter((verb) => !new RegExp(`['\`]${verb}[ ']`, 'u').test(source))).toEqual([]);
});
