/** The arguments and variables of one node: `{node}`, `{index}`, `{nodes.ROLE}` and `{others.ROLE}` filled in. */
import { resemblesPlaceholder } from '../kernel/user-code/program-placeholders.ts';
import type { MachineIdentity } from './machine/machine.ts';
import type { ProgramOptions } from './program.ts';

/** Two braces stand for one around what resembles a placeholder. Others belong to the program, as in a template. */
const placeholderPattern = /\{\{([\w.-]+)\}\}|\{(node|index|(?:nodes|others)\.[\w-]+)\}/gu;
const listPattern = /(?<!\{)\{(nodes|others)\.([\w-]+)\}/u;
/** What is repeated for each node of a list: `http://{nodes.server}:80` in `--peers=http://{nodes.server}:80`. */
const wordPattern = /[^\s,=]+/gu;

function fillText(text: string, { self, known }: MachineIdentity): string {
  const repeated = (word: string): string => {
    const [placeholder, which, role] = listPattern.exec(word) ?? [];
    if (placeholder === undefined) return word;
    const nodes = (known[role!] ?? []).filter((node) => which === 'nodes' || node !== self);
    return nodes.map((node) => repeated(word.replaceAll(placeholder, node))).join(',');
  };
  const index = String(Number(self.slice(self.lastIndexOf('-') + 1)));
  return text
    .replaceAll(wordPattern, repeated)
    .replaceAll(placeholderPattern, (whole, escaped?: string, name?: string) => {
      if (escaped === undefined) return name === 'node' ? self : index;
      return resemblesPlaceholder(escaped, Object.keys(known)) ? `{${escaped}}` : whole;
    });
}

/** Stands for `${NAME:-fallback}` of a start script until the node's variables are known. No argument has a NUL. */
export const markVariable = (name: string, fallback: string): string => `\0${name}\0${fallback}\0`;

/** Replaces the marks of `markVariable`. */
export const fillVariables = (text: string, env: Readonly<Record<string, string | undefined>>): string =>
  text.replaceAll(/\0(\w+)\0([^\0]*)\0/gu, (_, name: string, fallback: string) => env[name] || fallback);

/** A program's arguments and environment, with the placeholders filled in for one node. */
export function commandOf(
  { args = [], env = {} }: ProgramOptions,
  identity: MachineIdentity,
): { readonly args: readonly string[]; readonly env: Readonly<Record<string, string>> } {
  return {
    args: args.map((text) => fillText(String(text), identity)),
    env: Object.fromEntries(Object.entries(env).map(([name, text]) => [name, fillText(String(text), identity)])),
  };
}
