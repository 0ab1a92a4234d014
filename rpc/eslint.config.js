import tseslint from 'typescript-eslint'

export default tseslint.config(
  { ignores: ['console/dist/', 'typescript/dist/', 'typescript/src/gen/'] },
  { files: ['**/*.{js,mjs}'], extends: [tseslint.configs.recommended] },
  {
    files: ['**/*.{ts,tsx}'],
    extends: [tseslint.configs.strictTypeChecked, tseslint.configs.stylisticTypeChecked],
    languageOptions: { parserOptions: { project: './tsconfig.json' } },
    rules: {
      '@typescript-eslint/restrict-template-expressions': ['error', { allowNumber: true }],
      'no-restricted-properties': [
        'error',
        // What a replica says goes into the page as text.
        ...['innerHTML', 'outerHTML', 'insertAdjacentHTML'].map(property => ({ property })),
        ...['evaluateAll', '$$eval', 'allInnerTexts', 'allTextContents'].map(property => ({
          property, message: 'The page can change between finding the elements and reading them. Use page.evaluate.',
        })),
      ],
      'no-restricted-syntax': ['error', { selector: "JSXAttribute[name.name='dangerouslySetInnerHTML']", message: 'Text only.' }],
    },
  },
)
