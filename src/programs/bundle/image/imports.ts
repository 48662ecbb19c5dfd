/** Reads which names an ES module, or an `import()`, takes from other modules. */
import { parse, type DynamicImport, type StaticImport } from 'es-module-lexer';

/** The imports and exports of a module. */
export interface Outline {
  readonly isModule: boolean;
  readonly imports: readonly (StaticImport | DynamicImport)[];
  readonly exports: ReturnType<typeof parse>[1];
}

const plainOutline: Outline = { isModule: false, imports: [], exports: [] };

/** Code that cannot be parsed has no imports and exports. Node reports its mistake if the program loads it. */
export function readOutline(code: string): Outline {
  if (!/\b(?:import|export)\b/u.test(code)) return plainOutline;
  try {
    const [imports, exports, , isModule] = parse(code);
    return { isModule, exports, imports: imports.filter((one) => one.type !== 'import-meta') };
  } catch {
    return plainOutline;
  }
}

const withoutComments = (text: string): string => text.replaceAll(/\/\/.*|\/\*[^]*?\*\//gu, '');

/** The first name of each entry in `a, b as c` or `a, b: c`. */
const listKeys = (list: string): string[] =>
  Array.from(withoutComments(list).matchAll(/(?:^|,)\s*["']?([\p{L}\w$-]+)/gu), ([, key]) => key!);

/** The members that code reads from a variable, or from a pattern such as `{ a, b }`. */
function listMembers(code: string, binding: string): string[] {
  if (binding.startsWith('{')) return listKeys(binding.slice(1));
  const variable = binding.replaceAll('$', String.raw`\$`);
  const read = String.raw`(?<![\w$.])${variable}(?:\s*\??\.|\[["'])([\w$]+)`;
  const destructured = String.raw`\{([^{}]*)\}\s*=\s*${variable}(?![\w$.])`;
  const matches = [...code.matchAll(new RegExp(`${read}|${destructured}`, 'gu'))];
  return matches.flatMap(([, member, list]) => member ?? listKeys(list!));
}

/** This many characters before and after an `import()` show what is read of its result. */
const contextLength = 400;

function listDynamicNames(code: string, { importStart, importEnd }: DynamicImport): string[] {
  const before = code.slice(Math.max(0, importStart - contextLength), importStart);
  const after = code.slice(importEnd, importEnd + contextLength);
  const [, member] = /^\)\s*\.([\w$]+)/u.exec(after) ?? [];
  const [, assigned] = /(\{[^{}]*\}|[\w$]+)\s*=\s*await\s*$/u.exec(before) ?? [];
  const [, parameter] = /^\s*\.then\(\s*(?:async\b\s*)?(?:function\s*)?\(?\s*(\{[^{}]*\}|[\w$]+)/u.exec(after) ?? [];
  const binding = parameter ?? assigned;
  if (binding !== undefined) return listMembers(code, binding);
  return member === undefined ? [] : [member];
}

/** The names that an import lists, or that `code` reads from its namespace. */
export function listImportedNames(code: string, request: StaticImport | DynamicImport): string[] {
  if (request.type === 'dynamic') return listDynamicNames(code, request);
  const clause = withoutComments(code.slice(request.importStart, request.start));
  const [, namespace, list] = /\*\s*as\s+([\w$]+)|(\{[^]*\})/u.exec(clause) ?? [];
  const binding = namespace ?? list;
  return binding === undefined ? [] : listMembers(code, binding);
}
