/** Writes the two files of `hunt --coverage`: all data as JSON, and the same as a table of plain text beside it. */
import type { RoleTally } from '../../host/intent.ts';
import { refuseFolder, writeResults, type FileKind, type OnKept } from '../../platform/own-files.ts';
import { coverageJson, coverageTable } from './coverage.ts';

// Both files are blank after a hunt without runs.
const dataKind: FileKind = { name: 'coverage file', head: /^\{\s+".+": \{\s+"states": \{\s+"taken"|^\{\}\s*$/u };
const textKind: FileKind = { name: 'coverage table', head: /^coverage of .+: states \d+ of |^\s*$/u };

/** Throws `FolderRefused` before a hunt if `writeCoverage` would do so after it. */
export function checkCoveragePaths(path: string): void {
  refuseFolder(path);
  refuseFolder(tablePathOf(path));
}

/**
 * Writes both files; `path` ends in .json, and the table in .txt. Throws `FolderRefused` where that is not
 * possible.
 */
export function writeCoverage(path: string, coverage: readonly RoleTally[], onKept?: OnKept): void {
  const files = [
    { path, kind: dataKind, content: `${JSON.stringify(coverageJson(coverage), null, 2)}\n` },
    { path: tablePathOf(path), kind: textKind, content: coverageTable(coverage) },
  ];
  writeResults(files, onKept);
}

/** The path of the table for a coverage file. */
export function tablePathOf(path: string): string {
  return path.replace(/\.json$/u, '.txt');
}
