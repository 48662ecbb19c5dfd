/**
 * Rules on the shape of files: names, what is left lying about, and paths or hosts of one
 * machine. They hold for every text file; rules on code are skipped where there is none.
 */
import type { Finding } from './finding.ts';
import type { SourceFile } from './sources.ts';
import type { ParsedSource } from './syntax.ts';

/** Findings that need no syntax tree. */
export function checkText(source: SourceFile): Finding[] {
  return [...checkFileName(source), ...checkLeftovers(source)];
}

/** Findings on casts, default exports and comments that silence a tool. */
export function checkCode({ path, constructs, comments, errors, imports }: ParsedSource): Finding[] {
  const parsable = 'write what can be parsed';
  const findings: Finding[] = errors.map((what) => ({ file: path, line: 1, what, instead: parsable }));
  for (const { name, line } of comments) {
    if (!/(?:oxlint|eslint)-disable|@ts-(?:ignore|expect-error|nocheck)/u.test(name)) continue;
    // In a test, an expected type error with its reason is an assertion: the compiler fails where the error is missing.
    if (path.endsWith('.test.ts') && /@ts-expect-error \S/u.test(name)) continue;
    const instead = 'mend what it found, or change the rule for all';
    findings.push({ file: path, line, what: 'a rule is silenced', instead });
  }
  findings.push(...checkCasts({ path, constructs }));
  return path.startsWith('src/') ? [...findings, ...checkExports({ path, constructs, imports })] : findings;
}

/** The files that may cast `data` once, and why. */
const filesWithOneCast: Readonly<Record<string, string>> = {
  'src/actors/peers/work/continuations.ts': 'the data of a continuation are no observation',
  'src/judge/trace-format.ts': "the data of a trace's header are no observation",
};

/** A cast repeats the shape of an observation where the compiler cannot compare it with its declaration. */
function checkCasts({ path, constructs }: Pick<ParsedSource, 'path' | 'constructs'>): Finding[] {
  if (!path.startsWith('src/')) return [];
  const instead = "declare the kind in its protocol's observations.ts, and use `observing` of kernel/properties.ts";
  return constructs
    .filter(({ name }) => name === 'data as')
    .slice(path in filesWithOneCast ? 1 : 0)
    .map(({ line }) => ({ file: path, line, what: 'a cast of `data`', instead }));
}

/** One name, one file: no default exports, and no files that only pass on what others export. */
function checkExports({ path, constructs, imports }: Pick<ParsedSource, 'path' | 'constructs' | 'imports'>): Finding[] {
  const findings: Finding[] = [];
  const instead = 'import each name from its own file';
  for (const { name, line } of constructs) {
    if (name === 'export default') findings.push({ file: path, line, what: name, instead: 'export it by its name' });
    if (name === 'export *') findings.push({ file: path, line, what: 'a barrel', instead });
  }
  for (const { specifier, line } of imports) {
    if (specifier.endsWith('/index.ts')) findings.push({ file: path, line, what: 'an index file', instead });
  }
  return findings;
}

const emptyNames = /(?:^|[-.])(?:utils?|common|helpers?|misc|stuff)(?:[-.]|$)/u;
const kebabCase = /^[a-z0-9]+(?:-[a-z0-9]+)*(?:\.[a-z0-9]+(?:-[a-z0-9]+)*)+$/u;

function checkFileName({ path }: SourceFile): Finding[] {
  if (!/^(?:src|page|test|tools|examples|bin|scenarios)\//u.test(path)) return [];
  const findings: Finding[] = [];
  for (const part of path.split('/')) {
    if (!emptyNames.test(part)) continue;
    findings.push({ file: path, line: 1, what: `"${part}" says nothing`, instead: 'name it after what it does' });
  }
  const name = path.slice(path.lastIndexOf('/') + 1);
  if (!kebabCase.test(name)) {
    const instead = 'write lower-case words with dashes';
    findings.push({ file: path, line: 1, what: `"${name}" is not in kebab-case`, instead });
  }
  return findings;
}

/** Written with a letter in brackets each, so that this file does not hold the words that it looks for. */
const markers = /\b(?:TO[D]O|FIX[M]E|XX[X]|HA[C]K)\b/u;
const machinePath = /(?<![\w.:/-])\/(?:home|root|Users|work|tmp|mnt|opt)\/|\b[A-Z]:\\Users/u;
const registryHost = /\bregistry\.(?:npmjs|yarnpkg|npmmirror)\b|\bnpm\.pkg\.github\b/u;

function checkLeftovers({ path, text }: SourceFile): Finding[] {
  const findings: Finding[] = [];
  for (const [index, content] of text.split('\n').entries()) {
    const line = index + 1;
    const marker = markers.exec(content)?.[0];
    if (marker !== undefined) {
      findings.push({ file: path, line, what: `the marker ${marker}`, instead: 'do it now, or open an issue' });
    }
    const place = machinePath.exec(content)?.[0];
    if (place !== undefined) {
      const instead = 'take the path from an argument, the environment or os.tmpdir()';
      findings.push({ file: path, line, what: `a path of one machine (${place})`, instead });
    }
    if (path.startsWith('src/') && /\.slice\(0, [^()]+\)\} ?…/u.test(content)) {
      findings.push({
        file: path,
        line,
        what: 'a cut that may split a character',
        instead: 'use truncated of src/kernel/text/plain-words.ts',
      });
    }
    if (registryHost.test(content)) {
      findings.push({ file: path, line, what: 'the host of a registry', instead: 'leave it to the settings of npm' });
    }
  }
  return findings;
}
