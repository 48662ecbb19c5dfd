/**
 * Translates an ES module into a script, because V8 can store the bytecode of a script after it has run.
 *
 * The script is one function from the imported modules to the exports. Import and export statements become spaces,
 * so that lines and columns in stack traces, profiles and debuggers are those of the file.
 */
import { parse, type Export, type Import, type StaticImport } from 'es-module-lexer';

export interface ModuleRequest {
  readonly specifier: string;
  /** The names between the braces. A script copies their values once. */
  readonly names: readonly string[];
}

export interface ModuleOutline {
  readonly requests: readonly ModuleRequest[];
  readonly exportNames: readonly string[];
  /** Whether it has an `export let` or an `export var`, whose importers must see every assignment. */
  readonly exportsVariables: boolean;
}

export interface Translation {
  readonly outline: ModuleOutline;
  /** Empty for a module with syntax that is not translated. */
  readonly script: string;
}

/** Replaces as many characters as `text` has. */
interface Edit {
  readonly start: number;
  readonly text: string;
}

/** Stands for the keyword in `import(…)` and `import.meta`, and is as long. */
const importName = '$mport';

const name = String.raw`[\w$]+`;
const importClause = new RegExp(
  String.raw`^import\s*(?:(?<main>${name})?[\s,]*(?:\*\s*as\s+(?<all>${name})|\{(?<list>[\w$\s,]*)\})?\s*from\s*)?$`,
  'u',
);
/** A whole list of exports, which may have comments, or the keyword before a declaration. */
const exportKeyword =
  /export(?:\s*\{(?:[\w$\s,]|\/\*(?:[^*]|\*(?!\/))*\*\/)*\}|(?=\s+(?:const|class|function|async)\b))/uy;
const listedName = /(?=[\w$])(?<=[{,]\s*)[\w$]+/gu;
const variableExport = /export\s+(?:let|var)\b/uy;

/** Translates JavaScript. Throws for a text that the lexer cannot read. */
export function translate(source: string): Translation {
  const [imports, exports] = parse(source);
  const statements = imports.filter(isStatement);
  const clauses = statements.map((statement) => clauseOf(source, statement));
  const outline: ModuleOutline = {
    requests: statements.map(({ specifier }, index) => ({ specifier, names: clauses[index]!.match(listedName) ?? [] })),
    exportNames: exports.flatMap((exported) => (exported.type === 'reexport-all' ? [] : [exported.name])),
    exportsVariables: exports.some(({ exportStart }) => matchAt(variableExport, source, exportStart) !== undefined),
  };
  const bindings = statements.map((statement, index) => bindingsOf(clauses[index]!, statement, `$mports[${index}]`));
  const fields = exports.map((exported) =>
    fieldOf(exported, (index) => statements.indexOf(imports[index] as StaticImport)),
  );
  const edits = [
    ...imports.map((imported) => importEdit(source, imported)),
    ...exportEdits(source, exports, statements),
  ];
  if ([...bindings, ...fields, ...edits].includes(undefined)) return { outline, script: '' };
  const head = `(function (${importName}, $mports) { 'use strict'; ${bindings.join('')}`;
  const tail = `;return { __proto__: null, ${fields.sort().join(', ')} }; })`;
  return { outline, script: `${head}${applyEdits(source, edits as Edit[])}\n${tail}` };
}

function isStatement(imported: Import): imported is StaticImport {
  return imported.type === 'static' || imported.type === 'reexport-star';
}

/** A statement up to the quote of its specifier, without block comments. */
function clauseOf(source: string, { importStart, start }: StaticImport): string {
  return source.slice(importStart, start - 1).replaceAll(/\/\*.*?\*\//gsu, ' ');
}

function matchAt(sticky: RegExp, source: string, position: number): string | undefined {
  sticky.lastIndex = position;
  return sticky.exec(source)?.[0];
}

/** Declares the names of one import statement as constants. */
function bindingsOf(clause: string, statement: StaticImport, module: string): string | undefined {
  if (statement.attributes !== null || statement.phase !== null) return undefined;
  if (clause.startsWith('export')) return '';
  const parts = importClause.exec(clause)?.groups;
  if (parts === undefined) return undefined;
  const { main, all, list } = parts;
  let bindings = '';
  if (main !== undefined) bindings += `const ${main} = ${module}.default; `;
  if (all !== undefined) bindings += `const ${all} = ${module}; `;
  if (list !== undefined) bindings += `const { ${list.split(',').map(patternOf).join(', ')} } = ${module}; `;
  return bindings;
}

/** `a as b` becomes `a: b`. */
function patternOf(imported: string): string {
  return imported.trim().replace(/\s+as\s+/u, ': ');
}

function fieldOf(exported: Export, requestOf: (importIndex: number) => number): string | undefined {
  if (exported.type === 'reexport-all') return undefined;
  const key = JSON.stringify(exported.name);
  if (exported.type === 'direct') return `${key}: ${exported.localName}`;
  const module = `$mports[${requestOf(exported.importIndex)}]`;
  return exported.importName === null
    ? `${key}: ${module}`
    : `${key}: ${module}[${JSON.stringify(exported.importName)}]`;
}

function importEdit(source: string, imported: Import): Edit {
  const { importStart: start, importEnd: end } = imported;
  return isStatement(imported) ? blank(start, source.slice(start, end)) : { start, text: importName };
}

/** Removes the keyword of each exported declaration, and each list of exports that names no other module. */
function exportEdits(
  source: string,
  exports: readonly Export[],
  statements: readonly StaticImport[],
): (Edit | undefined)[] {
  const starts = new Set(exports.map(({ exportStart }) => exportStart));
  for (const { importStart } of statements) starts.delete(importStart);
  return Array.from(starts, (start) => {
    const text = matchAt(exportKeyword, source, start);
    return text === undefined ? undefined : blank(start, text);
  });
}

/** The semicolon ends the statement before, as the keyword did. */
function blank(start: number, text: string): Edit {
  return { start, text: `;${text.slice(1).replaceAll(/.+/gu, (line) => ' '.repeat(line.length))}` };
}

function applyEdits(source: string, edits: readonly Edit[]): string {
  let result = '';
  for (const { start, text } of edits.toSorted((a, b) => a.start - b.start)) {
    result += source.slice(result.length, start) + text;
  }
  return result + source.slice(result.length);
}
