/**
 * Reads the name and the number of nodes from the files of a Flower project.
 *
 * A scenario needs both before any Python starts. Python parses the files later, and reports what is wrong with them.
 */

/** What a project states about itself. */
export interface StatedProject {
  readonly name: string | undefined;
  /** `num-supernodes` of the default federation, or else of the first federation that states it. */
  readonly supernodes: number | undefined;
  /** The file of the ServerApp, from the project's folder. */
  readonly serverFile: string | undefined;
}

/** The contents of pyproject.toml, README.md and the ServerApp's file; empty for a missing file. */
interface ProjectTexts {
  readonly project: string;
  readonly readme: string;
  readonly server: string;
}

/** Flower's strategies wait for this many nodes by default. */
const stockMinimum = 2;

/** No key of Flower's is longer than this, with all its dotted parts. */
const keyLengthMax = 300;

/** Strings of several lines, other strings, comments, bare words, and punctuation. An open string is read only once. */
const tokenPattern = /"""[^]*?"""|'''[^]*?'''|"(?:[^"\\\n]|\\.)*"?|'[^'\n]*'?|#.*|[\w+-]+|[[\]{}=,\n]/gu;
const federations = 'tool.flwr.federations.';
const runConfig = 'tool.flwr.app.config.';

/** The names of strategies' parameters, such as `min_fit_clients`, and of config keys, such as `min-nodes`. */
const minimumName = String.raw`\bmin[_-](?:[a-z]+[_-])?(?:clients|nodes)`;
const minimumKey = new RegExp(`${minimumName}$`, 'u');
/** Such a parameter with a number, or with a key of the config: `min_fit_clients=context.run_config["sampled"]`. */
const minimumArgument = new RegExp(String.raw`${minimumName} ?= ?(?:(\d+) *(?=[,)]|$)|[\w.(]+\[["']([\w.-]+))`, 'gimu');

/** Reads the text of a pyproject.toml. What it cannot find is undefined. */
export function readProjectFile(text: string): StatedProject {
  const values = readScalars(text);
  const keys = [...values.keys()].filter((key) => key.startsWith(federations) && key.endsWith('.num-supernodes'));
  const defaultPrefix = `${federations}${values.get(`${federations}default`)}.`;
  const key = keys.find((candidate) => candidate.startsWith(defaultPrefix)) ?? keys[0];

  const count = key === undefined ? NaN : Number(values.get(key)?.replaceAll('_', ''));
  const serverModule = /^\w[\w.]*(?=:)/u.exec(values.get('tool.flwr.app.components.serverapp') ?? '')?.[0];
  return {
    name: values.get('project.name'),
    supernodes: Number.isInteger(count) ? count : undefined,
    serverFile: serverModule && `${serverModule.replaceAll('.', '/')}.py`,
  };
}

/**
 * `num-supernodes` of the default connection in the user's config.toml. `flwr run` moves the setting there, and leaves
 * the project's lines as comments. Those comments are read if the user's config has no such number.
 */
export function readUserNodeCount(project: string, userConfig: string): number | undefined {
  const values = readScalars(userConfig);
  const count = Number(values.get(`superlink.${values.get('superlink.default')}.options.num-supernodes`));
  if (Number.isInteger(count)) return count;

  const commentedStart = project.includes('MIGRATION NOTICE') ? project.indexOf('# [tool.flwr.federations') : -1;
  return commentedStart < 0
    ? undefined
    : readProjectFile(project.slice(commentedStart).replaceAll(/^# /gmu, '')).supernodes;
}

/**
 * The number of nodes for a project that states no number: the number in its README, else the minimum in its config,
 * else `defaultCount`. It is raised to what the ServerApp's source waits for. Asking the app itself would run its
 * `main` twice.
 */
export function assumeNodeCount({ project, readme, server }: ProjectTexts, defaultCount: number): number {
  const values = readScalars(project);
  const minimumSettings = [...values].filter(([key]) => key.startsWith(runConfig) && minimumKey.test(key));
  const minimumArguments = [...server.replaceAll(/#.*/gu, '').matchAll(minimumArgument)];

  const inReadme = Number(/num-supernodes[ =]{1,3}(\d+)/u.exec(readme)?.[1]);
  const inConfig = largestOf(minimumSettings.map(([, count]) => count));
  const inServer = largestOf(minimumArguments.map(([, count, key]) => count ?? values.get(runConfig + key)));
  return Math.max(inReadme || inConfig || defaultCount, inConfig, inServer, stockMinimum);
}

/** The largest of the texts that are integers, or 0. */
function largestOf(texts: readonly (string | undefined)[]): number {
  const counts = texts.map(Number).filter(Number.isInteger);
  return counts.reduce((largest, count) => Math.max(largest, count), 0);
}

function extendKey(key: string, rest: string): string {
  return key + rest.slice(0, keyLengthMax - key.length);
}

/** The strings and integers of a TOML text by their dotted keys, except for values in arrays. */
function readScalars(text: string): Map<string, string> {
  const values = new Map<string, string>();
  // The paths of the current table, and then of each inline table that is open. Each part follows a dot.
  let tables: string[] = [];
  let key = '';
  let isValue = false;
  let arrayDepth = 0;

  for (const [token] of text.matchAll(tokenPattern)) {
    if (isValue && token === '[') arrayDepth += 1;
    else if (isValue && token === ']') arrayDepth -= 1;
    else if (arrayDepth > 0 || token === '[' || token.startsWith('#')) continue;
    else if (token === '=') isValue = true;
    else if (/^[\w+"'-]/u.test(token)) {
      const word = token.replaceAll(/^["']{1,3}|["']{1,3}$/gu, '');
      if (isValue) values.set(extendKey(tables.at(-1) ?? '', key).slice(1), word);
      else key = extendKey(key, `.${word}`);
    } else {
      if (token === ']' && key.length > 0) tables = [key];
      if (token === '{') tables.push(extendKey(tables.at(-1) ?? '', key));
      if (token === '}') tables.pop();
      [key, isValue] = ['', false];
    }
  }
  return values;
}
