/** Finds the names of modules in the text of one. A name too many only makes an image larger. */

/** A pattern for the beginning of a call whose argument is not one fixed text. */
export const computedArgument = String.raw`\((?!\s*(?:/\*.*?\*/\s*)?(?:"[^"]*"|'[^']*'|\x60[^\x60$]*\x60)?\s*[),])`;

/** Leaves out the lines that are only a comment. */
export const withoutComments = (text: string): string =>
  text.replaceAll(/^[ \t]*(?:\/\/.*|\*(?: (?!as ).*)?|\/\*(?:(?!\*\/).)*(?:\*\/)?)$/gmu, '');

/** A name of a module. A name that is only `quoted` may reach `require` or `import()` through a variable. */
export interface ModuleName {
  readonly name: string;
  readonly use: 'import' | 'require' | 'quoted';
}

const quotedPattern = /(['"`])([\p{L}\d_@#.~$][^'"`\\\n(){},;=]{0,255})(?=\1)/gu;
const importedPattern = /\b(?:from|import)\s*$|\b(?:import|meta\.resolve)\s*\(\s*(?:\/\*.*\*\/\s*)?$/u;
const requiredPattern = /[rR]equire[\w$]*(?:\([^()]*\))?(?:\.resolve)?\s*\(\s*$/u;
/** This many characters before a name show how it is used. */
const leadLength = 48;

/** All texts in quotes that could name a module. */
export function* findNames(code: string): Generator<ModuleName> {
  for (const { 2: name = '', index } of code.matchAll(quotedPattern)) {
    const lead = code.slice(Math.max(0, index - leadLength), index);
    if (importedPattern.test(lead)) yield { name, use: 'import' };
    else yield { name, use: requiredPattern.test(lead) ? 'require' : 'quoted' };
  }
}

/** The package that a name begins with; undefined for a path. */
export const packageOfName = (name: string): string | undefined => /^(?:@[\w.-]+\/)?\w[\w.-]*(?=\/|$)/u.exec(name)?.[0];

const ownPlacePattern = /__dirname|import\.meta\.dirname|URL\w*\([^()]*import\.meta\.url/u;
const computedPathPattern = /\b(?:require|import)\(\s*(?:['"]\.[^'"]*['"]\s*[+.]|`\.[^`]*\$\{)/u;

/** Whether a module asks where it lies. */
export const namesOwnPlace = (code: string): boolean => ownPlacePattern.test(code);

/** Whether a module may load or read files of its own package by paths that it puts together. */
export const computesOwnPaths = (code: string): boolean => namesOwnPlace(code) || computedPathPattern.test(code);

const computedNamePattern = new RegExp(String.raw`\b(?:require|import|require\.resolve)${computedArgument}`, 'u');

/** Whether a module loads another whose name it gets at run time. */
export const computesNames = (code: string): boolean => computedNamePattern.test(code);
