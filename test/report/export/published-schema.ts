/** The published schemas of formats that Orrery exports, for tests that read as their own tools would. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import protobuf from 'protobufjs';
import descriptor, { type IFileDescriptorSet } from 'protobufjs/ext/descriptor.js';
import protojson from 'protobufjs/ext/protojson.js';

protojson.install();

/** Opens one of the files in published/. */
export function publishedSchema(name: 'perfetto-trace' | 'opentelemetry-trace'): protobuf.Root {
  const file = new URL(`./published/${name}.descriptor.gz`, import.meta.url);
  const files = descriptor.FileDescriptorSet.decode(gunzipSync(readFileSync(file))) as unknown as IFileDescriptorSet;
  return protobuf.Root.fromDescriptor(files);
}
