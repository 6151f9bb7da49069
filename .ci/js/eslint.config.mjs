import js from '@eslint/js'

export default [js.configs.recommended, {
  files: ['**/*.js'],
  languageOptions: {sourceType: 'script'},
  rules: {
    // The scripts of a page share their top-level names. tsc finds those that are not defined.
    'no-undef': 'off',
    'no-unused-vars': ['error', {vars: 'local', argsIgnorePattern: '^_'}],
    eqeqeq: 'error',
    'no-eval': 'error',
    'no-var': 'error',
    strict: ['error', 'global'],
    // Users' text must never be parsed as markup.
    'no-restricted-properties': ['error', ...['innerHTML', 'outerHTML', 'insertAdjacentHTML'].map(property => ({property}))],
  },
}]
