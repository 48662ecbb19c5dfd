/**
 * Reads the name and the number of nodes from a Flower project's pyproject.toml.
 *
 * A scenario needs both before any Python starts. Python parses the whole file later, and reports what is wrong with it.
 */

/** What a project states about itself. */
export interface StatedProject {
  readonly name: string | undefined;
  /** `num-supernodes` of the default federation, or else of the first one that has it. */
  readonly supernodes: number | undefined;
}

/** Strings of several lines, other strings, comments, bare words, and punctuation. */
const tokenPattern = /"""[^]*?"""|'''[^]*?'''|"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|#.*|[\w+-]+|[[\]{}=,\n]/gu;
const federations = 'tool.flwr.federations.';

/** Reads the text of a pyproject.toml. What it cannot find is undefined. */
export function readProjectFile(text: string): StatedProject {
  const values = readScalars(text);
  const keys = [...values.keys()].filter((key) => key.startsWith(federations) && key.endsWith('.num-supernodes'));
  const chosen = `${federations}${values.get(`${federations}default`)}.`;
  const key = keys.find((one) => one.startsWith(chosen)) ?? keys[0] ?? '';

  const count = Number(values.get(key)?.replaceAll('_', ''));
  return { name: values.get('project.name'), supernodes: Number.isInteger(count) ? count : undefined };
}

/** The strings and integers of a TOML text by their dotted keys, but for those in arrays. */
function readScalars(text: string): Map<string, string> {
  const values = new Map<string, string>();
  // The current table, and then each inline table that is open.
  let tables: string[][] = [];
  let key: string[] = [];
  let isValue = false;
  let arrayDepth = 0;

  for (const [token] of text.matchAll(tokenPattern)) {
    if (isValue && token === '[') arrayDepth += 1;
    else if (isValue && token === ']') arrayDepth -= 1;
    else if (arrayDepth > 0 || token === '[' || token.startsWith('#')) continue;
    else if (token === '=') isValue = true;
    else if (/^[\w+"'-]/u.test(token)) {
      const word = token.replaceAll(/^["']+|["']+$/gu, '');
      if (isValue) values.set([...tables.flat(), ...key].join('.'), word);
      else key.push(word);
    } else {
      if (token === ']' && key.length > 0) tables = [key];
      if (token === '{') tables.push(key);
      if (token === '}') tables.pop();
      [key, isValue] = [[], false];
    }
  }
  return values;
}
