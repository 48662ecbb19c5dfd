/** WebAssembly of tools/assembly/crc32.ts in base64, written by `npm run assembly`. */
export const crc32Code = [
  'AGFzbQEAAAABBgFgAn9/AAIPAQNlbnYGbWVtb3J5AgAAAwIBAAcTAgZkaXZpZGUAAAZtZW1vcnkCAApNAUsBAX8DQCAAIAJLBEAgASACaiAC/QAE',
  'wCUgAv0ABAAgAv0ABJAL/VEgAv0ABNAOIAL9AASwE/1R/VH9Uf0LBAAgAkEQaiECDAELCws=',
].join('');
