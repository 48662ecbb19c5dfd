/** Reads the translation of a module from the store, or makes it from the module's file. */
import { evaluateScript } from './scripts.ts';
import { remembered, fileStampOf } from './store.ts';
import type * as Translator from './translate.ts';

const { readFileSync } = process.getBuiltinModule('node:fs');
const nodeModule = process.getBuiltinModule('node:module');
const { extname, join, sep } = process.getBuiltinModule('node:path');
const { fileURLToPath } = process.getBuiltinModule('node:url');

export type Exports = Readonly<Record<string, unknown>>;

export interface TranslatedModule extends Translator.ModuleOutline {
  /** Evaluates the module. Undefined if only Node can. */
  readonly body: ((importer: unknown, imports: readonly Exports[]) => Exports) | undefined;
}

/** The libraries that are translated too. Each is pinned, and imports no package outside of this list. */
export const libraries: readonly string[] = ['effect', 'commander', '@noble/ciphers', '@noble/curves', '@noble/hashes'];

const translatorPath = join(import.meta.dirname, `translate${extname(import.meta.filename)}`);
const translatorStamp = `${fileStampOf(translatorPath)} ${fileStampOf(import.meta.filename)}`;

export function translatedModule(url: string): TranslatedModule {
  let outline: Translator.ModuleOutline = { requests: [], exportNames: [], exportsVariables: false };
  try {
    const path = fileURLToPath(url);
    const stamp = `${fileStampOf(path)} ${translatorStamp}`;
    const entry = remembered(`script ${url}`, stamp, () => entryOf(path));
    const lineEnd = entry.indexOf(0x0a);
    outline = JSON.parse(entry.toString('utf8', 0, lineEnd)) as Translator.ModuleOutline;
    return {
      ...outline,
      body: evaluateScript(entry.toString('utf8', lineEnd + 1), url, stamp) as TranslatedModule['body'],
    };
  } catch {
    // The module awaits at its top level, which Node can run; or it is missing or wrong, which Node will report.
    return { ...outline, body: undefined };
  }
}

let translator: typeof Translator | undefined;

/** A line of JSON, then the script. */
function entryOf(path: string): Buffer {
  translator ??= nodeModule.createRequire(import.meta.url)(translatorPath) as typeof Translator;
  const text = readFileSync(path, 'utf8');
  const source = isOfLibrary(path) ? withoutDocComments(text) : text;
  const { outline, script } = translator.translate(path.endsWith('.ts') ? withoutTypes(source) : source);
  return Buffer.from(`${JSON.stringify(outline)}\n${script}`);
}

function isOfLibrary(path: string): boolean {
  const inPackages = path.split(`${sep}node_modules${sep}`).at(-1)!;
  return libraries.some((name) => inPackages.startsWith(join(name, sep)));
}

/**
 * Empties the lines that hold only a doc comment. V8 keeps the text of each script in memory, and most of a library's
 * text is such comments. The pattern would also match inside a string, so a test checks each file of the libraries.
 */
export function withoutDocComments(source: string): string {
  return source.replaceAll(/^ *\/\*\*\s[^*]*(?:\*(?!\/)[^*]*)*\*\/$/gmu, (comment) => comment.replaceAll(/.+/gu, ''));
}

/** Node's loader strips types by the same code, but its public function warns that it is experimental. */
export function withoutTypes(source: string): string {
  const { emitWarning } = process;
  process.emitWarning = () => {};
  try {
    return nodeModule.stripTypeScriptTypes(source);
  } finally {
    process.emitWarning = emitWarning;
  }
}
