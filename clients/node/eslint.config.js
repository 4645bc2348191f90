import js from '@eslint/js'

export default [js.configs.recommended, { languageOptions: { globals: { __dirname: 'readonly', __filename: 'readonly', AbortSignal: 'readonly', console: 'readonly', fetch: 'readonly', process: 'readonly' } } },
  { files: ['**/page.js'], languageOptions: { globals: { document: 'readonly', HTMLDetailsElement: 'readonly', localStorage: 'readonly', location: 'readonly', matchMedia: 'readonly' } } }]
