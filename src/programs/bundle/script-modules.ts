/** Finds the modules of a script that run only when they are required. The bundler puts each into a wrapper. */

/** The beginning of a wrapper: its variable, the bundler's helper, and the quoted name of the file. */
const wrapperPattern = /^var (\S+) = (__(?:commonJS|esm)\d*)(?=\(\{\n {2}(?:async )?("(?:[^"\\\n]|\\.)*")\()/gmu;
/** The comment with the name of the next file follows it. */
const wrapperEnd = '\n});\n\n// ';

type Wrap = (body: object) => unknown;

/** The second argument of a script's function. */
export type ModuleWatcher = (wrap: Wrap, name: string) => Wrap;

/** Passes the project's wrappers through the script's `ModuleWatcher`. No line of a source file moves. */
export function addWatcherCalls(code: string): string {
  return code.replaceAll(wrapperPattern, (whole, variable: string, helper: string, name: string) =>
    name.includes('node_modules/') ? whole : `var ${variable} = arguments[1](${helper}, ${name})`,
  );
}

/** Reports a module when the helper takes its function, so that no frame is added to the program's stacks. */
export function makeModuleWatcher(onLoad: (name: string) => void): ModuleWatcher {
  return (wrap, name) => (body) => {
    const get = (target: object, key: string): unknown => {
      onLoad(name);
      return Reflect.get(target, key);
    };
    return wrap(new Proxy(body, { get }));
  };
}

/** Whether a script has code of a file. The bundler drops what nothing can reach. */
export const hasModule = (script: string, name: string): boolean => script.includes(`\n// ${name}\n`);

/** Empties those of the named modules that have a wrapper, and says which. All other lines keep their numbers. */
export function emptyModules(script: string, names: ReadonlySet<string>): { code: string; emptied: string[] } {
  const emptied: string[] = [];
  let code = '';
  let position = 0;
  for (const { 0: opening, 3: quoted = '', index } of script.matchAll(wrapperPattern)) {
    const name = JSON.parse(quoted.replaceAll(/\\x(?=\w\w)/gu, '\\u00').replaceAll('\\u{', '{')) as string;
    if (!names.has(name)) continue;

    // The functions of an ES module stand between the comment and the wrapper.
    const start = script.lastIndexOf(`\n// ${name}\n`, index);
    const end = script.indexOf(wrapperEnd, index);
    if (start < position || end < 0) continue;

    const empty = `\n// ${name}\n${opening}({\n  ${quoted}() {}`;
    const lostLines = script.slice(start, end).split('\n').length - empty.split('\n').length;
    code += script.slice(position, start) + empty + '\n'.repeat(lostLines);
    position = end;
    emptied.push(name);
  }
  return { code: code + script.slice(position), emptied };
}
