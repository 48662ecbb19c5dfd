/** WebAssembly of tools/assembly/philox.ts in base64, written by `npm run assembly`. */
export const philoxCode = [
  'AGFzbQEAAAABCgFgBn9/f39/fwACDwEDZW52Bm1lbW9yeQIAAAMCAQAHEAIDbWl4AAAGbWVtb3J5AgAKiwEBiAECAX8CfgNAIAZBCkgEQCAArULT',
  'vsSSDX4hByACrULXmvrsDH4iCEIgiKcgAXMgBHMhACAIpyEBIAdCIIinIANzIAVzIQIgB6chAyAEQceMoo4GayEEIAVB+6LhpARrIQUgBkEBaiEG',
  'DAELC0EAIAA2AgBBBCABNgIAQQggAjYCAEEMIAM2AgAL',
].join('');
