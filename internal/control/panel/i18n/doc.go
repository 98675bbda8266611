// Package i18n contains the texts of the panel in each language, and selects the language of a request.
package i18n
