/** The layout in which pandas, PyArrow, Spark and Hive write one table as many files: `year=2023/part-0.parquet`. */

/** The values that the folders of a file give all its rows, by column. Null is a gap. */
export type PartitionKeys = ReadonlyMap<string, string | null>;

const gapMark = '__HIVE_DEFAULT_PARTITION__';

/** Whether a folder's name gives a column its value. */
export const isPartitionFolder = (name: string): boolean => name.indexOf('=') > 0;

/** Whether a file is named as one of the parts of a table, which may be empty. */
export const isPartFile = (path: string): boolean => /(?:^|\/)part[-.]\d[^/]*$/u.test(path);

/** Spark escapes only some characters, so a "%" that begins no valid escape stands for itself. */
function decodeEscapes(text: string): string {
  return text.replaceAll(/(?:%[\da-f]{2})+/giu, (escapes) => {
    try {
      return decodeURIComponent(escapes);
    } catch {
      return escapes;
    }
  });
}

/** The keys in the path of a file below the folder of its table. */
export function partitionKeysOf(path: string): PartitionKeys {
  const folders = path.split('/').slice(0, -1).filter(isPartitionFolder);
  return new Map(
    folders.map((folder) => {
      const at = folder.indexOf('=');
      const value = folder.slice(at + 1);
      return [decodeEscapes(folder.slice(0, at)), value === gapMark ? null : decodeEscapes(value)];
    }),
  );
}
