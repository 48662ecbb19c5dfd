/** What the name of a data file stands for. The systems recognise their own names; any other is a file of the user. */
import type { FolderSource, ModelSource, PublishedFile } from '../services.ts';
import { systemServices } from '../system-services.ts';

export type DataSource = PublishedFile | FolderSource | ModelSource | { readonly kind: 'file'; readonly name: string };

export const publishedFiles: readonly PublishedFile[] = systemServices.flatMap(
  (services) => services.publishedFiles ?? [],
);

export function dataSourceOf(name: string): DataSource {
  for (const { dataSource } of systemServices) {
    const source = dataSource?.(name);
    if (source !== undefined) return source;
  }
  return publishedFiles.find((file) => file.name === name) ?? { kind: 'file', name };
}

export const isModel = (name: string): boolean => dataSourceOf(name).kind === 'model';

export const isPublishedFile = (name: string): boolean => dataSourceOf(name).kind === 'published';

/** Whether every installation of Orrery has the file. */
export function isShipped(name: string): boolean {
  const source = dataSourceOf(name);
  return source.kind === 'model' && source.isShipped;
}
